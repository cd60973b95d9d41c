#include "net/http/connection_eviction.hpp"
#include <algorithm>
#include <map>
#include <numeric>
#include <string_view>

namespace troupe::net::http {

std::vector<std::size_t> connections_to_close(const std::vector<open_connection>& connections, std::size_t bytes_max,
                                              std::size_t count_max) {
  // `order` begins with the connection to keep longest. `rank` is what the connection's client still holds when it is
  // the next to be closed, so sorting by it takes from the largest holder at each step.
  std::vector<std::size_t> order(connections.size()), rank(connections.size());
  std::iota(order.rbegin(), order.rend(), std::size_t{0});
  const auto rank_within = [&](auto group_of) {
    std::map<std::pair<std::string_view, std::string_view>, std::size_t> held;
    for (const auto index : order)
      rank[index] = held[group_of(connections[index])] += connections[index].bytes;
    std::ranges::stable_sort(order, {}, [&](std::size_t index) { return rank[index]; });
  };
  using group = std::pair<std::string_view, std::string_view>;
  std::ranges::stable_sort(order, {}, [&](std::size_t index) { return connections[index].bytes; });
  rank_within([](const open_connection& each) { return group(each.address, each.credential); });
  rank_within([](const open_connection& each) { return each.credential.empty() ? group() : group(each.address, {}); });

  std::size_t kept = 0;
  for (std::size_t bytes = 0; kept < std::min(order.size(), count_max); ++kept) {
    bytes += connections[order[kept]].bytes;
    if (bytes > bytes_max) break;
  }
  return {order.rbegin(), order.rend() - static_cast<std::ptrdiff_t>(kept)};
}

} // namespace troupe::net::http
