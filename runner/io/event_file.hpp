// Scalars in TensorBoard's event file format: records with masked CRC-32C sums, each an Event protocol buffer.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

namespace prl {

class EventFile {
 public:
  using Scalars = std::vector<std::pair<std::string, double>>;

  // Makes the folder, and a new file in it. Throws std::runtime_error.
  explicit EventFile(const std::filesystem::path& folder);

  // Writes scalars, which readers see at once. A failure gives one warning and does not end the run.
  void write(long step, const Scalars& scalars);
  // Tells readers to drop what earlier files of the folder hold from this step on.
  void mark_restart(long step);

 private:
  void write_event(const std::string& fields);

  std::filesystem::path path_;
  std::ofstream file_;
};

}  // namespace prl
