#include "tools/bench/api_probe.hpp"
#include "tools/bench/bench_namespace.hpp"
#include <fmt/format.h>

namespace troupe::tools::bench {

api_probe::api_probe(std::unique_ptr<api_client> api, std::string name_space)
    : api_(std::move(api)), name_space_(std::move(name_space)), thread_([this](const auto& stop) { run(stop); }) {}

void api_probe::run(const std::stop_token& stop) {
  constexpr std::chrono::milliseconds interval{100};
  const auto path = collection("configmaps", name_space_);
  for (std::uint64_t number = 0; number == 0 || !stop.stop_requested(); ++number) {
    const auto next = std::chrono::steady_clock::now() + interval;
    measure("POST", path, fmt::format(R"({{"metadata":{{"name":"probe-{}"}}}})", number));
    measure("GET", fmt::format("{}/probe-{}", path, number), {});
    std::this_thread::sleep_until(next);
  }
}

void api_probe::measure(const std::string& method, const std::string& path, std::string body) {
  const auto begin = std::chrono::steady_clock::now();
  const auto response = api_->send(method, path, std::move(body));
  latencies_.record(static_cast<std::uint64_t>((std::chrono::steady_clock::now() - begin).count()));
  if (!response || response->status >= 300) ++failures_;
}

void api_probe::finish(section& out) {
  thread_.request_stop();
  thread_.join();
  out.figures.push_back(milliseconds("api_p50_ms", "API latency p50", latencies_.at(0.5)));
  out.figures.push_back(milliseconds("api_p99_ms", "API latency p99", latencies_.at(0.99)));
  if (failures_ > 0) out.errors.emplace_back("API probe", failures_);
}

} // namespace troupe::tools::bench
