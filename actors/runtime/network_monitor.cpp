#include "actors/runtime/network_monitor.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

network_monitor::network_monitor(std::function<error_or<>()> check, std::function<std::vector<std::string>()> clean_up)
    : last_check_(std::make_shared<const error_or<>>(check())) {
  using std::chrono::seconds;
  repeat_on(checker_.emplace().context(), seconds(1), [this, check = std::move(check)] {
    const auto ready = check();
    last_check_.store(std::make_shared<const error_or<>>(ready));
    return seconds(ready ? 5 : 1);
  });
  if (!clean_up) return;
  repeat_on(cleaner_.emplace().context(), seconds(0), [clean_up = std::move(clean_up)] {
    if (const auto errors = clean_up(); !errors.empty())
      spdlog::warn("runtime: network_cleanup_failed sandboxes={} error=\"{}\"", errors.size(), errors.front());
    return seconds(30);
  });
}

void network_monitor::report(std::vector<condition>& conditions) const {
  const auto ready = last_check_.load();
  if (ready->has_value()) return;
  // This is the kubelet's wording, which users search for.
  conditions.push_back({"NetworkPluginNotReady",
                        "NetworkReady=false reason:NetworkPluginNotReady message:" + ready->error().message(), true});
}

} // namespace troupe::actors::runtime
