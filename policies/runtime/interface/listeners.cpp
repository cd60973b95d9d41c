#include "policies/runtime/interface/listeners.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::metrics {

namespace {

/// The kernel prints an address as 32-bit words in the host's byte order.
std::optional<text::ip_address> parse_words(std::string_view hex) {
  constexpr std::size_t word_digits = 8;
  if (hex.size() != word_digits && hex.size() != 4 * word_digits) return std::nullopt;
  std::vector<std::uint32_t> words;
  for (; !hex.empty(); hex.remove_prefix(word_digits))
    words.push_back(text::parse_integer<std::uint32_t>(hex.substr(0, word_digits), 16).value_or(0));
  const auto address = text::ip_address::from_bytes(words.data(), words.size() * sizeof(std::uint32_t));
  return address.maps_ipv4() ? text::ip_address::from_bytes(&words.back(), sizeof(std::uint32_t)) : address;
}

} // namespace

std::vector<std::string> parse_listeners(std::string_view table) {
  constexpr std::string_view listening = "0A";
  std::set<std::string> found;
  for (const auto line : text::split(table, '\n')) {
    const auto fields = text::split(text::trim(line), ' '); // Slot, local address, remote address, state
    if (fields.size() < 4 || fields[3] != listening) continue;
    const auto local = text::split(fields[1], ':');
    const auto address = parse_words(local.front());
    const auto port = text::parse_integer<std::uint16_t>(local.back(), 16);
    if (!address || !port) continue;
    const auto host = address->to_string();
    found.insert(fmt::format("{}:{}", address->v6 ? "[" + host + "]" : host, *port));
  }
  return {found.begin(), found.end()};
}

} // namespace troupe::policies::metrics
