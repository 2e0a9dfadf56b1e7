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
//
// `optional = option` reads it as a plain value, since std::optional prefers that for anything from which a T can be
// constructed and assigned. `optional = option.given()` keeps it empty.
template <typename T, const auto& Default>
class OptionalWithDefault {
  static constexpr bool kIsText = std::convertible_to<T, std::string_view>;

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
  T& value() { return given_.value(); }
  decltype(auto) value() const { return given_.value(); }
  T value_or(const T& other) const { return given_.value_or(other); }
  T& operator*() { return *given_; }
  const T& operator*() const { return *given_; }
  T* operator->() { return &*given_; }
  const T* operator->() const { return &*given_; }
  T& emplace(auto&&... parts) { return given_.emplace(std::forward<decltype(parts)>(parts)...); }
  void swap(std::optional<T>& other) { given_.swap(other); }
  void reset() { given_.reset(); }
  bool operator==(std::nullopt_t) const { return !given_; }

  // As a plain value.
  operator const T&() const { return plain(); }
  bool operator==(const OptionalWithDefault&) const = default;
  template <std::convertible_to<T> U>
  bool operator==(const U& other) const {
    return plain() == other;
  }
  OptionalWithDefault& operator++() { return *this += 1; }
  T operator++(int) { return std::exchange(*this, plain() + 1).plain(); }
  OptionalWithDefault& operator+=(const auto& other) { return *this = static_cast<T>(plain() + other); }
  OptionalWithDefault& operator-=(const auto& other) { return *this = static_cast<T>(plain() - other); }
  OptionalWithDefault& operator*=(const auto& other) { return *this = static_cast<T>(plain() * other); }
  OptionalWithDefault& operator/=(const auto& other) { return *this = static_cast<T>(plain() / other); }
  OptionalWithDefault& operator%=(const T& other) { return *this = plain() % other; }
  // Only std::string_view itself may match, or the constructors of std::string would be ambiguous.
  template <std::same_as<std::string_view> View>
  operator View() const {
    return plain();
  }
  // The operators of std::string are templates, which take no converted argument. Those of a number do.
  friend T operator+(const OptionalWithDefault& left, const auto& right) requires kIsText {
    return left.plain() + right;
  }
  friend T operator+(const auto& left,
                     const OptionalWithDefault& right) requires(kIsText && !requires { left.has_value(); }) {
    return left + right.plain();
  }
  auto operator<=>(std::string_view other) const requires kIsText { return plain() <=> other; }
  auto find(const auto&... what) const { return plain().find(what...); }
  auto substr(auto... range) const { return plain().substr(range...); }
  bool starts_with(const auto& start) const { return plain().starts_with(start); }
  std::size_t length() const { return size(); }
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
