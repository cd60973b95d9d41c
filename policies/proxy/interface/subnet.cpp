#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::network {

bool subnet::contains(const ip_address& address) const noexcept { return subnet_of(address, bits).base == base; }

bool subnet::contains(const subnet& other) const noexcept { return other.bits >= bits && contains(other.base); }

bool subnet::overlaps(const subnet& other) const noexcept { return contains(other) || other.contains(*this); }

subnet subnet_of(const ip_address& address, int bits) noexcept {
  return {text::ip_range{address, bits}.network(), bits};
}

std::optional<subnet> parse_subnet(std::string_view text) noexcept {
  const auto slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto base = services::parse_address(text.substr(0, slash));
  const auto length = text.substr(slash + 1);
  const auto bits = text::parse_integer<std::uint8_t>(length);
  if (!base || !bits || (length.size() > 1 && length[0] == '0') || *bits > base->bits()) return std::nullopt;
  const auto out = subnet_of(*base, *bits);
  return out.base == *base ? std::optional(out) : std::nullopt;
}

std::vector<subnet> parse_subnets(std::string_view list) {
  std::vector<subnet> out;
  for (const auto item : text::split(list, ','))
    if (const auto cidr = parse_subnet(item)) out.push_back(*cidr);
  return out;
}

std::string to_text(const subnet& s) { return fmt::format("{}/{}", s.base.to_string(), s.bits); }

} // namespace troupe::policies::network
