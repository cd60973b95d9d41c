#include "policies/text/address.hpp"
#include "policies/text/ip.hpp"
#include <fmt/format.h>

namespace troupe::policies::services {

std::optional<ipv4> parse_ipv4(std::string_view text) noexcept {
  const auto address = text::parse_strict_ip(text);
  return address && !address->v6 ? std::optional(address->v4()) : std::nullopt;
}

std::string to_text(ipv4 a) { return fmt::format("{}.{}.{}.{}", a >> 24, a >> 16 & 255, a >> 8 & 255, a & 255); }

} // namespace troupe::policies::services
