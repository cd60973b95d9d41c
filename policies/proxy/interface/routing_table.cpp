#include "policies/proxy/interface/routing_table.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::http_routes {

std::optional<text_template> parse_template(std::string_view input) {
  static const auto known = text::split("args best_http_host escaped_request_uri host is_args query_string remote_addr "
                                        "request_method request_uri scheme server_name uri",
                                        ' ');
  text_template out;
  while (!input.empty()) {
    if (const auto literal = input.substr(0, input.find('$')); !literal.empty()) {
      out.push_back({std::string(literal)});
      input.remove_prefix(literal.size());
      continue;
    }
    const bool braced = input.starts_with("${");
    input.remove_prefix(braced ? 2 : 1);
    auto name = input.substr(0, 1);
    if (text::all_digits(name) && name != "0") {
      input.remove_prefix(1);
    } else {
      name = text::take_while(input, [](char c) { return text::is_alnum(c) || c == '_'; });
      const bool named =
          (name.starts_with("http_") && name.size() > 5) || (name.starts_with("cookie_") && name.size() > 7);
      if (!named && std::ranges::count(known, name) == 0) return std::nullopt;
    }
    if (braced && !input.starts_with('}')) return std::nullopt;
    if (braced) input.remove_prefix(1);
    out.push_back({std::string(name), true});
  }
  return out;
}

std::string_view literal_prefix(std::string_view pattern) noexcept {
  return pattern.substr(0, pattern.find_first_of("()[]{}.*+?|$\\"));
}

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
