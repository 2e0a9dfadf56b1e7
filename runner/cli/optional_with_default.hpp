// An option that one release had as a plain value and the next as a std::optional. Programs may use it as either.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <ostream>
#include <string_view>
#include <utility>

namespace prl {

// It is empty until it is assigned. Read as a plain value, an empty one is `Default`.
template <typename T, const auto& Default>
class OptionalWithDefault {
 public:
  OptionalWithDefault() = default;
  template <std::convertible_to<std::optional<T>> U>
  OptionalWithDefault(U value) : given_(std::move(value)) {}

  // As a std::optional.
  std::optional<T>& given() { return given_; }
  operator std::optional<T>&() { return given_; }
  operator const std::optional<T>&() const { return given_; }
  explicit operator bool() const { return has_value(); }
  bool has_value() const { return given_.has_value(); }
  decltype(auto) value() const { return given_.value(); }
  T value_or(const T& other) const { return given_.value_or(other); }
  T& operator*() { return *given_; }
  const T& operator*() const { return *given_; }
  const T* operator->() const { return &*given_; }
  T& emplace(const T& value) { return given_.emplace(value); }
  void reset() { given_.reset(); }
  bool operator==(std::nullopt_t) const { return !given_; }

  // As a plain value.
  operator const T&() const { return plain(); }
  bool operator==(const OptionalWithDefault&) const = default;
  template <std::convertible_to<T> U>
  bool operator==(const U& other) const {
    return plain() == other;
  }
  OptionalWithDefault& operator+=(const T& other) { return *this = plain() + other; }
  OptionalWithDefault& operator-=(const T& other) { return *this = plain() - other; }
  OptionalWithDefault& operator*=(const T& other) { return *this = plain() * other; }
  OptionalWithDefault& operator/=(const T& other) { return *this = plain() / other; }
  // Only std::string_view itself may match, or the constructors of std::string would be ambiguous.
  template <std::same_as<std::string_view> View>
  operator View() const {
    return plain();
  }
  const char* c_str() const { return plain().c_str(); }
  std::size_t size() const { return plain().size(); }
  bool empty() const { return plain().empty(); }
  friend std::ostream& operator<<(std::ostream& out, const OptionalWithDefault& o) { return out << o.plain(); }

 private:
  const T& plain() const {
    static const T fallback(Default);
    return given_ ? *given_ : fallback;
  }

  std::optional<T> given_;
};

}  // namespace prl
