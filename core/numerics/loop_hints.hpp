// What compilers are told of a loop that they can't see by themselves.
#pragma once

// No iteration of the loop that follows reads what another one writes.
#if defined(__clang__)
#define PRL_INDEPENDENT_ITERATIONS _Pragma("clang loop vectorize(assume_safety)")
#elif defined(__GNUC__)
#define PRL_INDEPENDENT_ITERATIONS _Pragma("GCC ivdep")
#else
#define PRL_INDEPENDENT_ITERATIONS
#endif

// A function that is seldom called, or takes long: in its caller's loop it would take registers from the others.
#if defined(__GNUC__)
#define PRL_OUT_OF_LINE __attribute__((noinline))
#else
#define PRL_OUT_OF_LINE
#endif

// Of a device's compiler; the host's decides by itself.
// Unrolled: of constant length, its body indexes arrays of a thread, which stay in registers only then.
// Rolled: of few passes through a long body, of which one copy should exist.
// Inlined: a function that is given what a thread keeps, which a call would put into memory.
#if defined(__CUDA_ARCH__)
#define PRL_DEVICE_UNROLL _Pragma("unroll")
#define PRL_DEVICE_ROLLED _Pragma("unroll 1")
#else
#define PRL_DEVICE_UNROLL
#define PRL_DEVICE_ROLLED
#endif
#if defined(__CUDACC__)
#define PRL_DEVICE_INLINE __forceinline__
#else
#define PRL_DEVICE_INLINE inline
#endif
