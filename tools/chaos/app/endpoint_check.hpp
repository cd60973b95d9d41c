#pragma once
#include "tools/chaos/app/sampler.hpp"
#include <map>
#include <set>

namespace troupe::tools::chaos::app {

/// The Service that an HTTP check reaches by its name, one of its addresses or a node port.
class checked_service {
public:
  checked_service(const target_cluster& cluster, model::check wanted, const std::string& default_ns);

  /// The Service, which is empty if the check reaches none.
  [[nodiscard]] const api::json::object& object() const { return service_; }
  /// Whether session affinity or topology settings can keep the check away from some pods.
  [[nodiscard]] bool is_sticky() const;
  /// Returns the pod's name for each ready address. The result is empty if the check reaches no Service.
  [[nodiscard]] std::map<std::string, std::string> endpoints() const;
  /// Sends the check's request to each endpoint, and describes the failures of those that are still ready.
  [[nodiscard]] std::set<std::string> failures(const std::map<std::string, std::string>& targets) const;

private:
  void find_by_address(const std::string& host, std::uint16_t port, const std::string& default_ns);

  const target_cluster& cluster_;
  model::check wanted_;
  api::json::object service_;
  std::int64_t port_ = 0;
};

/// Applies the limits of a check to all endpoints of its Service during the run.
class endpoint_watch {
public:
  endpoint_watch(checked_service service, model::check wanted);

  /// Stops probing. Returns why the limits are not proven for all clients, or an empty string.
  [[nodiscard]] std::string finish(std::int64_t origin_ms, const std::vector<model::event>& causes,
                                   const model::run_phases& phases);

private:
  [[nodiscard]] std::string probe();

  checked_service service_;
  std::string error_;
  std::optional<sampler> sampler_;
};

} // namespace troupe::tools::chaos::app
