#include "actors/framework/api_client/call_timer.hpp"
#include "actors/framework/metrics/instruments.hpp"

namespace troupe::actors::apiserver {

namespace {

const char* http_method_of(verb request) {
  if (request == verb::create) return "POST";
  if (request == verb::update) return "PUT";
  if (request == verb::patch) return "PATCH";
  return request == verb::remove || request == verb::remove_collection ? "DELETE" : "GET";
}

} // namespace

void call_timer::finish(int code) const {
  // Each thread caches its own handles to the shared instruments.
  thread_local std::map<std::pair<verb, int>,
                        std::pair<std::shared_ptr<metrics::cell>, std::shared_ptr<metrics::histogram>>>
      series;
  auto& [total, duration] = series[{verb_, code}];
  if (!total) {
    auto& all = metrics::instruments::instance();
    // Components do not choose an API server by address.
    const std::pair<std::string, std::string> host{"host", "kubernetes"};
    total =
        all.count({"rest_client_requests_total", "counter", "[ALPHA] Number of API requests, by status code."},
                  {{"code", code == 0 ? "<error>" : std::to_string(code)}, host, {"method", http_method_of(verb_)}});
    duration =
        all.measure({"rest_client_request_duration_seconds", "histogram", "[ALPHA] Latency of API requests."},
                    {host, {"verb", http_method_of(verb_)}}, {0.005, 0.025, 0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60});
  }
  total->fetch_add(1, std::memory_order_relaxed);
  duration->observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count());
}

} // namespace troupe::actors::apiserver
