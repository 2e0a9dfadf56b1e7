// Asks a question about the GPU in a child process.
//
// NVIDIA's driver reads its variables once and starts a thread, and a process that has done so cannot fork workers. A
// broken driver or library can also crash or hang the process that loads it.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

namespace prl {

// Returns what `question` returns. If the child throws, crashes or takes longer than `limit`, this throws a DeviceError
// that names `subject`, such as "LibTorch". The calling process must have only one thread.
std::string answer_of_child(std::string_view subject, std::chrono::milliseconds limit,
                            const std::function<std::string()>& question);

}  // namespace prl
