#include "actors/apiserver/health_pages.hpp"
#include "net/http/target.hpp"
#include "policies/framework/metrics/health_slis.hpp"
#include <map>
#include <mutex>
#include <tuple>

namespace troupe::actors::apiserver {

namespace {

namespace routing = policies::routing;

/// All workers share these counters. The keys refer to string literals.
struct check_counts {
  std::mutex mutex;
  std::map<std::tuple<std::string_view, std::string_view, bool>, double> by_name_endpoint_and_result;
};

check_counts& counts() {
  static check_counts all;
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
  const std::lock_guard guard(counts().mutex);
  for (const auto& check : response.ran)
    ++counts().by_name_endpoint_and_result[{check.name, routing::health_endpoint_of(path), check.passed}];
  return response;
}

std::string health_metrics(const routing::server_health& state) {
  std::vector<policies::metrics::health_sample> current, totals;
  for (const auto endpoint : routing::health_endpoints)
    for (const auto& check : routing::health_checks(endpoint, state))
      current.push_back({check.name, endpoint, check.passed});
  const std::lock_guard guard(counts().mutex);
  for (const auto& [key, count] : counts().by_name_endpoint_and_result) {
    const auto& [name, endpoint, passed] = key;
    totals.push_back({name, endpoint, passed, count});
  }
  return policies::metrics::health_slis(current, totals);
}

} // namespace troupe::actors::apiserver
