// Whatever links this file gets a bind() that replaces the C library's.
#pragma once

namespace prl {

// While this is on, a socket that the calling thread binds to all interfaces is bound to loopback instead.
void bind_to_loopback(bool on);

}  // namespace prl
