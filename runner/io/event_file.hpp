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

  // Visible to readers at once. A failure is warned of once and costs the run nothing else.
  void write(long step, const Scalars& scalars);
  // Readers drop what earlier files of the folder have from this step on.
  void mark_restart(long step);

 private:
  void write_event(const std::string& fields);

  std::filesystem::path path_;
  std::ofstream file_;
};

}  // namespace prl
