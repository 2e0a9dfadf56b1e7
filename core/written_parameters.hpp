// For a learner that writes a few of its parameters in ingest(), as a table's does, and for the rounds that run it.
// Such a learner's gradient stays zero, so its updates need not be taken.
#pragma once

#include <cstddef>
#include <vector>

namespace prl {

class WrittenParameters {
 public:
  // The indices that the last round has written, with repeats, or null if it may have written any.
  virtual const std::vector<std::size_t>* written_parameters() const = 0;

 protected:
  ~WrittenParameters() = default;
};

// Asks a learner or a Trainer, which need not implement the interface.
template <typename Holder>
const std::vector<std::size_t>* parameters_written_by(const Holder& holder) {
  const auto* const knowing = dynamic_cast<const WrittenParameters*>(&holder);
  return knowing != nullptr ? knowing->written_parameters() : nullptr;
}

}  // namespace prl
