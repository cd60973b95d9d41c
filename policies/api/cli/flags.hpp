#pragma once
#include "policies/api/cli/text.hpp"
#include <map>
#include <span>

namespace troupe::policies::kubectl {

enum class flag_kind {
  truth, ///< takes a value only after "="
  text,  ///< the last one counts, or each where a command asks for all
  list,  ///< values with commas between them, and more of the same flag
  integer,
  duration,
};

struct flag {
  /// With "#" and any word behind it where commands mean different things by one name.
  std::string_view key;
  char letter;
  flag_kind kind;
  std::string_view help;
  std::string_view bare{}; ///< its value where none follows with "="; empty: the next argument is the value

  [[nodiscard]] std::string_view name() const { return key.substr(0, key.find('#')); }
  [[nodiscard]] bool takes_next() const { return kind != flag_kind::truth && bare.empty(); }
};

/// Returns whether a mistyped word is a prefix of the name, or at most two edits away from it.
[[nodiscard]] bool is_similar(std::string_view word, std::string_view name);

/// A command line, read by the rules of Go's pflag: flags stand anywhere before "--", letters may be run together.
class arguments {
public:
  arguments() = default;
  /// Throws a `failure` for a flag that is unknown, or has no value or a wrong one.
  arguments(const words& line, std::span<const flag* const> known);

  [[nodiscard]] bool given(std::string_view name) const { return values_.contains(name); }
  [[nodiscard]] bool on(std::string_view name, bool otherwise = false) const;
  [[nodiscard]] std::string text(std::string_view name, std::string_view otherwise = {}) const;
  [[nodiscard]] words all(std::string_view name) const;
  [[nodiscard]] std::int64_t integer(std::string_view name, std::int64_t otherwise) const;
  [[nodiscard]] std::chrono::milliseconds duration(std::string_view name,
                                                   std::chrono::milliseconds otherwise = {}) const;
  void set(const std::string& name, std::string value) { values_[name] = {std::move(value)}; }

  words operands;   ///< before "--"
  words after_dash; ///< behind it
  /// The name and value of each flag, in the order of the command line.
  std::vector<std::pair<std::string, std::string>> in_order;

private:
  void add(const flag& which, std::string value);
  std::map<std::string, words, std::less<>> values_;
};

} // namespace troupe::policies::kubectl
