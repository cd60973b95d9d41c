#pragma once
#include "actors/framework/informer/interface.hpp"
#include "actors/proxy/interface/gateways.hpp"

namespace troupe::actors::node_api {

/// Keeps the tables from which the served copies of Gateways are made, while their types come and go.
class gateway_copies {
public:
  /// The types whose informers are needed from now on.
  [[nodiscard]] std::vector<api::group_resource> types_changed(const policies::schema::registry& types);
  void changed(const informer::update& u);
  /// Whether all types are known and all of their objects.
  [[nodiscard]] bool synced() const;
  /// Whether `make` may give other copies than the last time.
  [[nodiscard]] bool stale() const { return stale_; }
  [[nodiscard]] std::map<api::object_key, api::json::object> make();

private:
  policies::gateway::resolver resolver_ = ingress::gateway_resolver();
  std::vector<api::group_resource> types_;
  std::map<api::group_resource, api::object_table> tables_;
  bool types_known_ = false, stale_ = false;
};

} // namespace troupe::actors::node_api
