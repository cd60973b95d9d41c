#include "policies/text/command_line.hpp"
#include "policies/text/encoding.hpp"

namespace troupe::text {

command_line command_line::trusted(const std::vector<std::string>& words) {
  command_line out;
  for (const auto& each : words)
    out.add({value(each)});
  return out;
}

command_line& command_line::add(std::initializer_list<word> words) {
  for (const auto& each : words) {
    // The text may be a password, so this error does not include it.
    if (each.text_.find('\0') != std::string::npos) error_ = "an argument contains a NUL byte";
    if (each.role_ == word::role::operand && !has_end_of_options_ && each.text_.starts_with('-'))
      error_ = "the argument \"" + escape_controls(first_bytes(each.text_, 200)) + "\" must not start with a dash";
    if (each.role_ == word::role::literal && each.text_ == "--") has_end_of_options_ = true;
    words_.push_back(each.text_);
  }
  return *this;
}

command_line& command_line::append(const command_line& other) {
  words_.insert(words_.end(), other.words_.begin(), other.words_.end());
  if (error_.empty()) error_ = other.error_;
  has_end_of_options_ = has_end_of_options_ || other.has_end_of_options_;
  return *this;
}

} // namespace troupe::text
