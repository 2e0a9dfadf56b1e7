#include "envs/runtime/environment_warnings.hpp"

#include <sys/mman.h>

#include <new>

#include "core/process/warning.hpp"

namespace prl {

EnvironmentWarnings::EnvironmentWarnings() {
  void* const memory = mmap(nullptr, sizeof(Slots), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::bad_alloc();
  slots_ = new (memory) Slots{};
}

EnvironmentWarnings::~EnvironmentWarnings() { munmap(slots_, sizeof(Slots)); }

void EnvironmentWarnings::raise(WarningKind kind, const std::string& text) {
  Slot& slot = slots_->at(static_cast<std::size_t>(kind));
  if (slot.taken.exchange(true)) return;
  text.copy(slot.text.data(), kLongest - 1);
  slot.written.store(true);
  if (forward_) {
    forward_(kind, text);
  } else if (!quiet_.load()) {
    print_warning(text);
  }
}

std::string EnvironmentWarnings::text_of(WarningKind kind) const {
  const Slot& slot = slots_->at(static_cast<std::size_t>(kind));
  return slot.written.load() ? slot.text.data() : "";
}

std::vector<std::string> EnvironmentWarnings::all() const {
  std::vector<std::string> texts;
  for (const Slot& slot : *slots_) {
    if (slot.written.load()) texts.emplace_back(slot.text.data());
  }
  return texts;
}

}  // namespace prl
