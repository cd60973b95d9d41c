#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Translates the nginx directives that popular charts put into `server-snippet` and `configuration-snippet`.
namespace troupe::policies::ingress {

inline constexpr std::size_t snippet_bytes_max = 8192, snippet_rules_max = 32;

/// A response or a new URI for the requests whose decoded path matches.
struct snippet_rule {
  std::string pattern;     ///< PCRE, which can match anywhere in the path
  std::int64_t status = 0; ///< 0 replaces the URI with `target`
  std::string target;      ///< A literal URI, or the location of a redirect with nginx variables
  bool operator==(const snippet_rule&) const = default;
};

struct snippet_header {
  enum class action : std::uint8_t { set, add, remove };
  action change = action::set;
  std::string name, value;
  bool operator==(const snippet_header&) const = default;
};

struct nginx_snippet {
  std::vector<snippet_rule> rules; ///< In the order in which they apply
  std::vector<snippet_header> response_headers;
  std::vector<std::string> untranslated; ///< The text of each other directive, or the whole snippet if it is invalid
  bool may_block = false; ///< One of those can keep requests from the backend with `return` or `rewrite`.
};

/// `name` is an annotation without its prefix.
[[nodiscard]] constexpr bool is_translatable_snippet(std::string_view name) noexcept {
  return name == "server-snippet" || name == "configuration-snippet";
}

[[nodiscard]] nginx_snippet translate_snippet(std::string_view snippet);

} // namespace troupe::policies::ingress
