// The object `accounting` of a training run's record.
#pragma once

#include "runner/io/run_record.hpp"
#include "runner/loop/accounting.hpp"

namespace prl {

Json accounting_json(const Accounting& accounting);

}  // namespace prl
