// The device's form of device/platform/host_warp.hpp.
#pragma once

#include <cstdint>

#include "device/networks/warp_tile.hpp"

namespace prl {

// Members are for host and device so that a body for both may call them; the host never does.
template <typename Own>
class CudaWarp {
 public:
  PRL_HOST_DEVICE explicit CudaWarp(Own& own) : own_(own) {}

  PRL_HOST_DEVICE std::int32_t number() const {
#if defined(__CUDA_ARCH__)
    return static_cast<std::int32_t>(threadIdx.x) / kWarpLanes;
#else
    return 0;
#endif
  }

  template <typename Work>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void each(const Work& work) {
#if defined(__CUDA_ARCH__)
    work(static_cast<std::int32_t>(threadIdx.x) % kWarpLanes, own_);
#endif
  }

  template <typename Row, typename Into>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void load_matrices(const Row& row, const Into& into) {
#if defined(__CUDA_ARCH__)
    const auto from = static_cast<std::uint32_t>(
        __cvta_generic_to_shared(row(static_cast<std::int32_t>(threadIdx.x) % kWarpLanes, own_)));
    FragmentA& to = into(own_);
    // Stores before must be there, and none after may come first.
    asm volatile("ldmatrix.sync.aligned.m8n8.x4.shared.b16 {%0, %1, %2, %3}, [%4];"
                 : "=r"(to[0]), "=r"(to[1]), "=r"(to[2]), "=r"(to[3])
                 : "r"(from)
                 : "memory");
#endif
  }

  template <typename Operands>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void multiply(const Operands& operands) {
#if defined(__CUDA_ARCH__) && __CUDA_ARCH__ < 800
    // Turing's tiles are half as deep, and its fragments are the halves of these.
    const TileOperands given = operands(own_);
#pragma unroll
    for (int half = 0; half < 2; ++half) {
      asm volatile("mma.sync.aligned.m16n8k8.row.col.f32.f16.f16.f32 {%0, %1, %2, %3}, {%4, %5}, {%6}, {%0, %1, %2, %3};"
                   : "+f"(given.c[0]), "+f"(given.c[1]), "+f"(given.c[2]), "+f"(given.c[3])
                   : "r"(given.a[2 * half]), "r"(given.a[2 * half + 1]), "r"(given.b[half]));
    }
#elif defined(__CUDA_ARCH__)
    const TileOperands given = operands(own_);
    asm volatile(
        "mma.sync.aligned.m16n8k16.row.col.f32.f16.f16.f32 {%0, %1, %2, %3}, {%4, %5, %6, %7}, {%8, %9}, "
        "{%0, %1, %2, %3};"
        : "+f"(given.c[0]), "+f"(given.c[1]), "+f"(given.c[2]), "+f"(given.c[3])
        : "r"(given.a[0]), "r"(given.a[1]), "r"(given.a[2]), "r"(given.a[3]), "r"(given.b[0]), "r"(given.b[1]));
#endif
  }

 private:
  Own& own_;
};

}  // namespace prl
