#pragma once
#include "policies/text/error.hpp"
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
}

namespace troupe::policies::cel {

/// A regular expression in the syntax of Go and RE2; matching takes time linear in the text. Copies share it, and any
/// number of threads may use it at once.
class pattern {
public:
  /// The error is in Go's words: "error parsing regexp: missing closing ): `(`".
  [[nodiscard]] static error_or<pattern> compile(std::string_view source);

  /// Whether some part of the text matches.
  [[nodiscard]] bool matches(std::string_view text) const;
  /// The first match that begins at the byte `from` or later.
  [[nodiscard]] std::optional<std::string_view> find(std::string_view text, std::size_t from = 0) const;
  /// Returns the first match followed by its groups, or an empty list.
  [[nodiscard]] std::vector<std::string_view> groups(std::string_view text) const;
  [[nodiscard]] std::optional<int> group_index(std::string_view name) const;
  [[nodiscard]] const std::string& source() const noexcept;
  /// The number of instructions: the work for each byte of a text, at worst.
  [[nodiscard]] std::size_t size() const noexcept;

private:
  explicit pattern(std::shared_ptr<const re2::RE2> compiled) : compiled_(std::move(compiled)) {}
  std::shared_ptr<const re2::RE2> compiled_;
};

} // namespace troupe::policies::cel
