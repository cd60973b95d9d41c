#include "net/nftables/affinity.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <sstream>
#include <vector>

namespace troupe::net::nftables {

namespace {

struct entry {
  std::string key;
  lost_endpoint leads_to;
};

/// "10.0.0.1 . 10.96.0.9 . 80 timeout 3h expires 2h59m : 10.244.0.5 . 8080"
std::optional<entry> read_entry(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> words;
  for (std::string w; in >> w;) words.push_back(w);
  auto colon = std::find(words.begin(), words.end(), ":");
  if (words.size() < 5 || words.end() - colon != 4) return std::nullopt;
  auto to = policies::services::parse_address(words[2]), was = policies::services::parse_address(colon[1]);
  auto to_port = text::parse_integer<std::uint16_t>(words[4]), was_port = text::parse_integer<std::uint16_t>(colon[3]);
  if (!to || !was || !to_port || !was_port) return std::nullopt;
  return entry{fmt::format("{} . {} . {}", words[0], words[2], words[4]), {false, *to, *to_port, {*was, *was_port}}};
}

} // namespace

std::set<lost_endpoint> lost_endpoints(const change& c) {
  std::set<lost_endpoint> out;
  for (auto& [f, before] : c.removed) {
    if (before.sticky_seconds == 0 || f.address.v6) continue;
    auto now = c.added.find(f);
    for (auto& e : before.endpoints)
      if (now == c.added.end() || now->second.sticky_seconds == 0 ||
          std::find(now->second.endpoints.begin(), now->second.endpoints.end(), e) == now->second.endpoints.end())
        out.insert({f.udp, f.address, f.port, e});
  }
  return out;
}

std::vector<std::string_view> listed_elements(std::string_view listing) {
  constexpr std::string_view begin = "elements = {";
  const auto at = listing.find(begin);
  if (at == std::string_view::npos) return {};
  listing.remove_prefix(at + begin.size());
  auto out = text::split(listing.substr(0, listing.find('}')), ',');
  for (auto& element : out) element = text::trim(element);
  return out;
}

std::string list_affinity(std::string_view table, bool udp) {
  return fmt::format("list map ip {} aff_{}", table, udp ? "udp" : "tcp");
}

std::string forget_affinity(std::string_view table, bool udp, std::string_view listing,
                            const std::set<lost_endpoint>& lost) {
  std::string keys;
  for (const auto element : listed_elements(listing)) {
    auto found = read_entry(std::string(element));
    if (!found) continue;
    auto exact = found->leads_to;
    exact.udp = udp;
    auto any = exact;
    any.address = {};
    if (lost.contains(exact) || lost.contains(any)) keys += (keys.empty() ? "" : ", ") + found->key;
  }
  if (keys.empty()) return {};
  return fmt::format("delete element ip {} aff_{} {{ {} }}\n", table, udp ? "udp" : "tcp", keys);
}

} // namespace troupe::net::nftables
