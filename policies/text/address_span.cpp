#include "policies/text/address_span.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::services {

namespace {

constexpr std::size_t mapped_at = 12;
constexpr any_ip mapped_prefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

bool same_family(const any_ip& a, const any_ip& b) { return is_ipv4(a) == is_ipv4(b); }

std::string_view without_blanks(std::string_view input) { return text::trim(input, " "); }

} // namespace

std::optional<any_ip> parse_any_ip(std::string_view text) {
  auto address = text::parse_ip(text);
  return address ? std::optional(widened(*address)) : std::nullopt;
}

bool is_ipv4(const any_ip& a) noexcept { return std::equal(a.begin(), a.begin() + mapped_at, mapped_prefix.begin()); }

any_ip widened(const ip_address& address) noexcept {
  if (address.v6) return address.bytes;
  auto out = mapped_prefix;
  std::copy_n(address.bytes.begin(), 4, out.begin() + mapped_at);
  return out;
}

ip_address narrowed(const any_ip& a) noexcept {
  return is_ipv4(a) ? ip_address::from_bytes(&a[mapped_at], 4) : ip_address::from_bytes(a.data(), a.size());
}

std::string to_text(const any_ip& address) { return narrowed(address).to_string(); }

any_ip next_address(any_ip address) noexcept {
  for (auto byte = address.rbegin(); byte != address.rend(); ++byte)
    if (++*byte != 0) break;
  return address;
}

std::optional<address_span> parse_span(std::string_view text) {
  address_span out;
  if (auto range = text::parse_cidr(text)) {
    out = {widened(range->network()), widened(range->last())};
  } else {
    auto dash = text.find('-');
    auto first = parse_any_ip(without_blanks(text.substr(0, dash)));
    auto last = dash == text.npos ? first : parse_any_ip(without_blanks(text.substr(dash + 1)));
    if (!first || !last || *last < *first) return std::nullopt;
    out = {*first, *last};
  }
  return same_family(out.first, out.last) ? std::optional(out) : std::nullopt;
}

std::vector<address_span> merged(std::vector<address_span> spans) {
  // IPv4 first: a span of IPv6 may lie around all mapped addresses.
  std::ranges::sort(spans, {}, [](auto& span) { return std::pair(!is_ipv4(span.first), span.first); });
  std::vector<address_span> out;
  for (auto& span : spans) {
    if (!out.empty() && out.back().contains(span.first))
      out.back().last = std::max(out.back().last, span.last);
    else
      out.push_back(span);
  }
  return out;
}

std::vector<std::string_view> comma_separated(std::string_view list) {
  std::vector<std::string_view> out;
  while (!without_blanks(list).empty())
    out.push_back(without_blanks(text::take_until(list, ',')));
  return out;
}

} // namespace troupe::policies::services
