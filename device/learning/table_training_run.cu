// The device's form. Its updates are atomic: with thousands of threads on a small table, plain stores would lose most
// updates while the visit counts still shrank the step sizes.
#include "device/learning/table_training_run.hpp"

#include <cuda/atomic>

#include "device/learning/table_training.hpp"
#include "device/platform/cuda_place.cuh"

namespace prl {
namespace {

struct AtomicCells {
  template <typename T>
  using Atomic = cuda::atomic_ref<T, cuda::thread_scope_device>;

  PRL_HOST_DEVICE static double load(const double& cell) {
    return Atomic<double>(const_cast<double&>(cell)).load(cuda::memory_order_relaxed);
  }

  PRL_HOST_DEVICE static void move(double& cell, double target, double step_size) {
    double before = load(cell);
    while (!Atomic<double>(cell).compare_exchange_weak(before, (1.0 - step_size) * before + step_size * target,
                                                       cuda::memory_order_relaxed)) {
    }
  }

  PRL_HOST_DEVICE static std::uint32_t count(std::uint32_t& visits) {
    // The count stops early enough that all of a device's threads together cannot make it wrap.
    constexpr std::uint32_t kLastCount = 0xff000000U;
    const Atomic<std::uint32_t> counter(visits);
    const std::uint32_t before = counter.load(cuda::memory_order_relaxed);
    return before >= kLastCount ? before : counter.fetch_add(1, cuda::memory_order_relaxed) + 1;
  }
};

}  // namespace

std::unique_ptr<TableTrainingRun> table_training_on_device(const TransitionTable& table,
                                                           const TableTrainingSetting& setting,
                                                           std::span<const TabularTransition> pool) {
  return std::make_unique<TableTraining<CudaPlace, AtomicCells>>(table, setting, pool);
}

}  // namespace prl
