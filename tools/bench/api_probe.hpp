#pragma once
#include "tools/bench/histogram.hpp"
#include "tools/bench/report.hpp"
#include "tools/client/api_client.hpp"
#include <thread>

namespace troupe::tools::bench {

/// Measures the latency that another client sees during a benchmark. It creates a ConfigMap and reads it back, up to
/// ten times per second.
class api_probe {
public:
  api_probe(std::unique_ptr<api_client> api, std::string name_space);

  /// Stops the probe, and adds its latencies and errors.
  void finish(section& out);

private:
  void run(const std::stop_token& stop);
  void measure(const std::string& method, const std::string& path, std::string body);

  std::unique_ptr<api_client> api_;
  std::string name_space_;
  histogram latencies_;
  std::uint64_t failures_ = 0;
  std::jthread thread_; ///< It must be the last member, because it uses the others.
};

} // namespace troupe::tools::bench
