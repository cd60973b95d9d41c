#include "policies/proxy/interface/routing_table.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::http_routes {

match match_of(std::string_view host, std::string_view path, path_match how) {
  const auto keep = [](char c) {
    return c > ' ' && c <= '~' && std::string_view("\"#<>?`").find(c) == std::string_view::npos;
  };
  while (how == path_match::segments && path.ends_with('/'))
    path.remove_suffix(1);
  return {std::string(host), text::percent_encode(path, keep), how};
}

bool is_host(std::string_view text) noexcept {
  if (text.starts_with("*.")) text.remove_prefix(2);
  return !text.empty() && text.size() <= 253 && std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.';
  });
}

bool is_field_name(std::string_view text) noexcept {
  // A route that could change the proxy's hop counter could send one request in an endless loop.
  if (troupe::text::iequals(text, "x-troupe-hop")) return false;
  auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); };
  return !text.empty() && text.size() <= 256 && (is_plain(text[0]) || text[0] == '_') &&
         std::ranges::all_of(text, [&](char c) { return is_plain(c) || c == '-' || c == '_' || c == '.'; });
}

} // namespace troupe::policies::http_routes
