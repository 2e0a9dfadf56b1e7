// The JSON text of a list that grows with a run, such as its curve.
//
// Every checkpoint holds the whole list. Formatting it anew each time would make their cost quadratic in the rounds.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>

namespace prl {

class GrowingList {
 public:
  // `round_of` numbers the elements, and shows when earlier ones were merged. Otherwise only the last one may change.
  // `text_of` gives an element's JSON, or "" to omit it. `brackets` are "{}" if the elements are members of an object.
  void update(std::size_t size, const std::function<long(std::size_t)>& round_of,
              const std::function<std::string(std::size_t)>& text_of, const char* brackets = "[]") {
    if (settled_ == 0 || settled_ >= size || round_of(settled_ - 1) != settled_round_) {
      text_.assign(1, brackets[0]);
      settled_ = 0;
      settled_bytes_ = text_.size();
    }
    text_.resize(settled_bytes_);
    for (; settled_ + 1 < size; ++settled_) {
      append(text_of(settled_));
      settled_round_ = round_of(settled_);
    }
    settled_bytes_ = text_.size();
    if (size > 0) append(text_of(size - 1));
    text_ += brackets[1];
  }

  const std::string& text() const { return text_; }

 private:
  void append(const std::string& element) {
    if (!element.empty() && text_.size() > 1) text_ += ',';
    text_ += element;
  }

  std::string text_;
  std::size_t settled_ = 0;  // the elements at the start of text_ that the next update keeps
  std::size_t settled_bytes_ = 0;
  long settled_round_ = 0;
};

// By their keys in the "measured" of a checkpoint's header.
using GrowingLists = std::map<std::string, GrowingList>;

}  // namespace prl
