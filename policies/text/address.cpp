#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::services {

std::optional<ip_address> parse_address(std::string_view text) noexcept {
  const auto address = text::parse_strict_ip(text);
  return address && !address->maps_ipv4() ? address : std::nullopt;
}

std::vector<ip_family> families_in(std::string_view list) {
  std::vector<ip_family> out;
  for (const auto item : text::split(list, ','))
    if (!item.empty()) out.push_back(text::family_of(item));
  return out;
}

std::string item_for(ip_family family, std::string_view list) {
  for (const auto item : text::split(list, ','))
    if (text::family_of(item) == family) return std::string(item);
  return {};
}

} // namespace troupe::policies::services
