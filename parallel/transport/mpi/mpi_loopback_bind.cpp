#include "parallel/transport/mpi/mpi_loopback_bind.hpp"

#include <dlfcn.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstring>

namespace prl {
namespace {

thread_local bool binds_to_loopback = false;

int bind_as_given(int descriptor, const void* address, socklen_t length) {
  const auto next = reinterpret_cast<decltype(&::bind)>(::dlsym(RTLD_NEXT, "bind"));
  return next(descriptor, static_cast<const sockaddr*>(address), length);
}

int bind_within_host(int descriptor, const sockaddr* address, socklen_t length) {
  if (length >= sizeof(sockaddr_in) && address->sa_family == AF_INET) {
    sockaddr_in ipv4{};
    std::memcpy(&ipv4, address, sizeof(ipv4));
    if (ipv4.sin_addr.s_addr == htonl(INADDR_ANY)) ipv4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return bind_as_given(descriptor, &ipv4, sizeof(ipv4));
  }
  if (length >= sizeof(sockaddr_in6) && address->sa_family == AF_INET6) {
    sockaddr_in6 ipv6{};
    std::memcpy(&ipv6, address, sizeof(ipv6));
    if (IN6_IS_ADDR_UNSPECIFIED(&ipv6.sin6_addr)) ipv6.sin6_addr = in6addr_loopback;
    // Many containers lack the address ::1, and Open MPI would give up TCP altogether if the call failed.
    const int on = 1;
    ::setsockopt(descriptor, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
    return bind_as_given(descriptor, &ipv6, sizeof(ipv6));
  }
  return bind_as_given(descriptor, address, length);
}

}  // namespace

void bind_to_loopback(bool on) { binds_to_loopback = on; }

}  // namespace prl

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the C library's names are reserved.
extern "C" int bind(int descriptor, const sockaddr* address, socklen_t length) noexcept {
  if (prl::binds_to_loopback) return prl::bind_within_host(descriptor, address, length);
  return prl::bind_as_given(descriptor, address, length);
}
