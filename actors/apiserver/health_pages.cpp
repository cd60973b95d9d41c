#include "actors/apiserver/health_pages.hpp"
#include "net/http/target.hpp"
#include "policies/framework/metrics/exposition.hpp"
#include <atomic>
#include <map>
#include <tuple>

namespace troupe::actors::apiserver {

namespace {

namespace routing = policies::routing;

/// The key is the name of a check, its endpoint and its result. The views refer to string literals.
using check_counts = std::map<std::tuple<std::string_view, std::string_view, bool>, std::atomic<std::int64_t>>;

/// All workers share these counters, so the map has every key from the start.
check_counts& counts() {
  static check_counts all = [] {
    check_counts zeros;
    for (const auto endpoint : routing::health_endpoints)
      for (const auto& check : routing::health_checks(endpoint, {}))
        for (const bool passed : {false, true})
          zeros[{check.name, endpoint, passed}] = 0;
    return zeros;
  }();
  return all;
}

} // namespace

routing::health_response health_page(std::string_view path, std::string_view raw_query,
                                     const routing::server_health& state) {
  bool verbose = false;
  std::vector<std::string> excluded;
  for (const auto& [name, value] : net::http::parse_query(raw_query)) {
    verbose = verbose || name == "verbose";
    if (name == "exclude") excluded.emplace_back(value);
  }
  auto response = routing::check_health(path, state, verbose, excluded);
  for (const auto& check : response.ran)
    ++counts().at({check.name, routing::health_endpoint_of(path), check.passed});
  return response;
}

std::string health_metrics(const routing::server_health& state) {
  std::vector<policies::metrics::health_sample> current, totals;
  for (const auto endpoint : routing::health_endpoints)
    for (const auto& check : routing::health_checks(endpoint, state))
      current.push_back({check.name, endpoint, check.passed});
  for (const auto& [key, count] : counts()) {
    const auto& [name, endpoint, passed] = key;
    if (count > 0) totals.push_back({name, endpoint, passed, static_cast<double>(count.load())});
  }
  return policies::metrics::health_slis(current, totals);
}

} // namespace troupe::actors::apiserver
