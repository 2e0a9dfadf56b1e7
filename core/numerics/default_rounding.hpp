// Sets the default floating-point mode for as long as the object lives. In another program's process, a library built
// with -ffast-math may have switched to flushing subnormal numbers, which would change our results.
#pragma once

#include <cfenv>

#if defined(__x86_64__)
#include <xmmintrin.h>
#endif

namespace prl {

class DefaultRounding {
 public:
  DefaultRounding(const DefaultRounding&) = delete;
  DefaultRounding& operator=(const DefaultRounding&) = delete;

#if defined(__x86_64__)
  // <cfenv> would also save the x87 unit's state, which takes as long as a small network's inference.
  DefaultRounding() : before_(_mm_getcsr()) {
    if (differs()) _mm_setcsr(kDefault);
  }
  ~DefaultRounding() {
    if (differs()) _mm_setcsr(before_);
  }

 private:
  static constexpr unsigned kDefault = 0x1F80;
  static constexpr unsigned kRaisedFlags = 0x3F;
  bool differs() const { return (before_ & ~kRaisedFlags) != kDefault; }

  unsigned before_;
#else
  DefaultRounding() {
    std::fegetenv(&before_);
    std::fesetenv(FE_DFL_ENV);
  }
  ~DefaultRounding() { std::fesetenv(&before_); }

 private:
  std::fenv_t before_{};
#endif
};

}  // namespace prl
