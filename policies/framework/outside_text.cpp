#include "policies/framework/outside_text.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies {

outside_text::outside_text(std::string_view ns, secrecy content, std::string_view text)
    : ns_(ns), secrecy_(content), text_(printable_excerpt(text, bytes_max)) {}

outside_text outside_text::from_namespace(std::string_view ns, secrecy content, std::string_view text) {
  return {ns, content, text};
}

outside_text outside_text::from_tenants(secrecy content, std::string_view text) { return {{}, content, text}; }

outside_text outside_text::from_host(std::string_view text) { return {{}, secrecy::none, text}; }

std::string outside_text::shown_to(const audience& readers) const {
  if (readers.kind_ == audience::kind::administrators) return text_;
  if (readers.kind_ == audience::kind::node_log && secrecy_ == secrecy::none)
    return std::string(log_marker) + troupe::text::replace_all(text_, "\n", " ");
  if (readers.kind_ == audience::kind::users && !ns_.empty() && readers.ns_ == ns_) return text_;
  return std::string(withheld);
}

std::string without_color_codes(std::string_view input) {
  constexpr std::string_view introducer = "\x1b[";
  std::string plain;
  for (auto start = input.find(introducer); start != std::string_view::npos; start = input.find(introducer)) {
    const auto end = std::min(input.find_first_not_of("0123456789;:", start + introducer.size()), input.size());
    const bool is_color = input.substr(end).starts_with('m');
    plain += input.substr(0, is_color ? start : end);
    input.remove_prefix(is_color ? end + 1 : end);
  }
  return plain.append(input);
}

std::string printable_excerpt(std::string_view input, std::size_t bytes_max) {
  constexpr std::string_view ellipsis = "...";
  const auto start = troupe::text::first_bytes(input, bytes_max);
  auto out = troupe::text::escape_controls(troupe::text::replace_all(without_color_codes(start), "\r\n", "\n"));
  if (start.size() == input.size() && out.size() <= bytes_max) return out;
  const auto end = ellipsis.substr(0, bytes_max);
  out.resize(troupe::text::first_bytes(out, bytes_max - end.size()).size());
  return out.append(end);
}

} // namespace troupe::policies
