#include "policies/text/tcp_socket.hpp"
#include "policies/text/strings.hpp"
#include <vector>

namespace troupe::text {

namespace {

/// The kernel prints an address as 32-bit words in the host's byte order.
std::optional<ip_address> parse_address_words(std::string_view digits) {
  constexpr std::size_t word_digits = 8;
  if (digits.size() != word_digits && digits.size() != 4 * word_digits) return std::nullopt;
  std::vector<std::uint32_t> words;
  for (; !digits.empty(); digits.remove_prefix(word_digits)) {
    const auto word = parse_integer<std::uint32_t>(digits.substr(0, word_digits), 16);
    if (!word) return std::nullopt;
    words.push_back(*word);
  }
  const auto address = ip_address::from_bytes(words.data(), words.size() * sizeof(std::uint32_t));
  return address.maps_ipv4() ? ip_address::from_bytes(&words.back(), sizeof(std::uint32_t)) : address;
}

} // namespace

std::optional<tcp_socket> parse_tcp_socket(std::string_view line) {
  constexpr std::size_t local_column = 1, state_column = 3, uid_column = 7, inode_column = 9;
  auto fields = split(line, ' ');
  std::erase(fields, std::string_view());
  if (fields.size() <= inode_column) return std::nullopt;
  const auto local = split(fields[local_column], ':');
  const auto address = parse_address_words(local.front());
  const auto port = parse_integer<std::uint16_t>(local.back(), 16);
  const auto state = parse_integer<std::uint8_t>(fields[state_column], 16);
  const auto uid = parse_integer<std::uint32_t>(fields[uid_column]);
  const auto inode = parse_integer<std::uint64_t>(fields[inode_column]);
  if (!address || !port || !state || !uid || !inode) return std::nullopt;
  return tcp_socket{*address, *port, tcp_state{*state}, *uid, *inode};
}

} // namespace troupe::text
