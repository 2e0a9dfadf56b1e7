// The switches of an update loop between gradients and optimiser steps (time_account.hpp, whose source file implements them).
//
// An update can take as little as a hundred readings of the clock. After a short one, the next few are therefore not
// timed apart, and their time is divided between the two parts as that one's was.
#pragma once

namespace prl {

// Begins an update.
void switch_to_gradients();
// Within an update, this takes the place of switch_to(TimePart::kOptimiser).
void switch_to_optimiser();
// An update that will take far longer than those before it calls this, so that its time is not divided like theirs.
void end_merged_updates();

}  // namespace prl
