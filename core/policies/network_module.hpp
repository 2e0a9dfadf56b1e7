// A network that the user has written, in place of prl's layers. envs/external/python_module.hpp runs PyTorch's.
//
// The module maps observations to heads and values, and its trainable parameters are the first of the flat buffer. All
// else stays prl's: normalisation, masks, sampling, the log standard deviations, losses and optimisers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace prl {

// A trainable tensor with several axes, whose first axis counts the rows.
struct ModuleMatrix {
  std::size_t offset = 0;
  std::size_t rows = 0;
  std::size_t columns = 0;
};

// Columns of the observation's vector, from the first to the one after the last.
using ColumnRange = std::array<std::size_t, 2>;

// What policy files and checkpoints keep of a module, beside the flat parameters.
struct ModuleDescription {
  std::string name;                    // py:FILE_OR_MODULE:CALLABLE
  std::vector<std::string> arguments;  // KEY=VALUE, sorted by key
  std::uint64_t seed = 0;              // that the factory is called under
  std::size_t parameter_count = 0;     // trainable floats, with tied ones counted once
  std::string entries;                 // the tensors' names, shapes and places as JSON (runner/io/stored_module.hpp)
  std::string constants;               // the bytes of frozen parameters and buffers
  // Normalisation leaves these columns as they are, because they hold integers or a mask.
  std::vector<ColumnRange> raw_columns = {};
  std::string probe = {};  // its outputs for fixed inputs as JSON (runner/io/stored_module.hpp); empty if not known
};

// Who a pass is for. That decides the blocks in which its rows are computed.
enum class ModuleUse : std::uint8_t { kActing, kEvaluation, kLearning };

struct ModuleBatch {
  const float* parameters = nullptr;
  const float* observations = nullptr;  // [rows][observation_size], without a mask
  int rows = 0;
  float* heads = nullptr;   // [rows][head_size]; null if not wanted
  float* values = nullptr;  // [rows]; null if not wanted, and zeros where the heads are action values
  bool unchanged = false;   // the parameters are those of this object's last pass
};

// The module raised an exception, broke its contract, crashed or hung. what() may have several lines.
class ModuleError : public std::runtime_error {
 public:
  explicit ModuleError(const std::string& cause, bool in_update = false)
      : std::runtime_error(cause), in_update_(in_update) {}

  // Whether a learner was left in the middle of a round.
  bool in_update() const { return in_update_; }

 private:
  bool in_update_;
};

// The passes of one caller, in one thread at a time. They throw ModuleError.
class ModulePasses {
 public:
  virtual ~ModulePasses() = default;

  // Computes outputs without a graph. It may be called between another object's forward() and backward().
  virtual void infer(const ModuleBatch& batch, ModuleUse use) = 0;

  // Computes outputs for backward(), which must follow in the same thread.
  virtual void forward(const ModuleBatch& /*batch*/) { throw std::logic_error("this module only acts"); }

  // Writes the gradient of sum(d_heads * heads) + sum(d_values * values) to the module's part of `gradient`.
  virtual void backward(const float* /*d_heads*/, const float* /*d_values*/, float* /*gradient*/) {
    throw std::logic_error("this module only acts");
  }
};

// This base class runs no code. It is what a policy file's network has, until the user names the module.
class NetworkModule {
 public:
  explicit NetworkModule(ModuleDescription description) : description_(std::move(description)) {}
  virtual ~NetworkModule() = default;
  NetworkModule(const NetworkModule&) = delete;
  NetworkModule& operator=(const NetworkModule&) = delete;

  const ModuleDescription& description() const { return description_; }

  // The passes must not outlive the module.
  virtual std::unique_ptr<ModulePasses> make_passes() const {
    throw std::logic_error("a stored module has no code to run");
  }
  // The same for a caller that computes on the GPU.
  virtual std::unique_ptr<ModulePasses> make_gpu_passes() const { return make_passes(); }
  // The module's own initialisation, under the description's seed.
  virtual std::span<const float> initial_parameters() const { return {}; }
  virtual std::span<const ModuleMatrix> matrices() const { return {}; }
  // Whether a row's bits in acting are independent of its batch.
  virtual bool exact() const { return false; }
  // Why the module has failed in this process or a forked one, in one line; empty if it has not.
  virtual std::string failure() const { return ""; }

 protected:
  void set_constants(std::string constants) { description_.constants = std::move(constants); }
  void set_probe(std::string probe) { description_.probe = std::move(probe); }

 private:
  ModuleDescription description_;
};

}  // namespace prl
