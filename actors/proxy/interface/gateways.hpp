#pragma once
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/informer/interface.hpp"

namespace troupe::policies::gateway {
class resolver;
}

namespace troupe::actors::ingress {

/// The controller of the Gateway API: our class, the statuses, and a Service for each Gateway. If it is not
/// `enabled`, it only removes these.
[[nodiscard]] controller::binding gateway_controller(bool enabled);

/// Builds the copies of Gateways that nodes receive among the served Ingresses, while the CRDs are added and removed.
class gateway_copies {
public:
  gateway_copies();
  [[nodiscard]] static bool is_copy(const api::object& served) noexcept;

  /// Returns the additional types whose informers are needed from now on.
  [[nodiscard]] std::vector<api::group_resource> types_changed(const policies::schema::registry& types);
  void changed(const informer::update& u);
  /// Whether all types and all of their objects are known.
  [[nodiscard]] bool synced() const;
  /// Whether `make` may return other copies than the last time.
  [[nodiscard]] bool stale() const { return stale_; }
  [[nodiscard]] std::map<api::object_key, api::json::object> make();

private:
  std::shared_ptr<policies::gateway::resolver> resolver_;
  std::vector<api::group_resource> types_;
  std::map<api::group_resource, api::object_table> tables_;
  bool types_known_ = false, stale_ = false;
};

} // namespace troupe::actors::ingress
