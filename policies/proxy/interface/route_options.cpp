#include "policies/proxy/interface/route_options.hpp"
#include "policies/text/strings.hpp"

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

} // namespace troupe::policies::http_routes
