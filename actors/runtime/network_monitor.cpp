#include "actors/runtime/network_monitor.hpp"
#include <condition_variable>
#include <spdlog/spdlog.h>

namespace troupe::actors::runtime {

namespace {

using std::chrono::seconds;

/// Calls `step` until the thread is destroyed. `step` returns the delay before its next call.
std::jthread repeat_on_thread(seconds delay, std::function<seconds()> step) {
  return std::jthread([delay, step = std::move(step)](const std::stop_token& stop) mutable {
    std::mutex mutex;
    std::condition_variable_any wake;
    std::unique_lock lock(mutex);
    while (!wake.wait_for(lock, stop, delay, [&] { return stop.stop_requested(); })) {
      try {
        delay = step();
      } catch (const std::exception& error) {
        spdlog::error("runtime: handler_threw what=\"{}\"", error.what());
        delay = seconds(30);
      }
    }
  });
}

} // namespace

network_monitor::network_monitor(std::function<std::string()> check, std::function<std::vector<std::string>()> clean_up)
    : problem_(check()) {
  checker_ = repeat_on_thread(seconds(1), [this, check = std::move(check)] {
    auto problem = check();
    const std::lock_guard guard(mutex_);
    problem_ = std::move(problem);
    return seconds(problem_.empty() ? 5 : 1);
  });
  if (!clean_up) return;
  cleaner_ = repeat_on_thread(seconds(0), [clean_up = std::move(clean_up)] {
    if (const auto errors = clean_up(); !errors.empty())
      spdlog::warn("runtime: network_cleanup_failed sandboxes={} error=\"{}\"", errors.size(), errors.front());
    return seconds(30);
  });
}

void network_monitor::report(std::vector<condition>& conditions) const {
  const std::lock_guard guard(mutex_);
  if (problem_.empty()) return;
  // This is the kubelet's wording, which users search for.
  conditions.push_back(
      {"NetworkPluginNotReady", "NetworkReady=false reason:NetworkPluginNotReady message:" + problem_, true});
}

} // namespace troupe::actors::runtime
