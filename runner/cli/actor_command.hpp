// The command line by which an MPI learner starts an actor: prl act PLACE DESCRIPTIONS train OPTION...
//
// The options include those of a --config file, so a later change to that file does not reach an actor that
// replaces another. DESCRIPTIONS holds the spaces of a Python environment. Reading them again would delay the actor's
// MPI_Init by a whole import and constructor, and MPI_Comm_spawn waits only seconds for it.
#pragma once

#include <string>
#include <vector>

namespace prl {

std::vector<std::string> actor_command(const std::vector<std::string>& arguments);

// If this process is an actor, removes the words before "train", adopts the descriptions and returns the actor's place.
// In any other process it returns "".
std::string take_actor_words(std::vector<std::string>& arguments);

}  // namespace prl
