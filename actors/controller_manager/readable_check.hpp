#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/response.hpp"
#include "actors/framework/informer/dated.hpp"
#include "policies/api/schema/registry.hpp"
#include <map>

namespace troupe::actors::controller {

/// Confirms that informers omit no unreadable object. The owners of such an object are unknown, so it may be a
/// dependent of any object in its namespace, or of any cluster-scoped object.
class readable_check {
public:
  /// `server` must outlive the check.
  readable_check(actor_core& self, const apiserver::apiserver_actor& server) : self_(self), server_(server) {}

  void set_informer(const api::group_resource& type, const informer::dated_informer_actor& provider);
  void forget(const api::group_resource& type) { types_.erase(type); }
  /// Call this for every update. An informer sends one, possibly empty, whenever an object becomes unreadable.
  void invalidate(const api::group_resource& type);

  /// Throws `request_error` unless all objects in `ns` are readable and the informers have sent them. An empty `ns`
  /// means the whole cluster.
  task<> confirm(const policies::schema::registry& types, std::string ns, caf::timespan timeout);

private:
  struct type_state {
    informer::dated_informer_actor source;
    std::uint64_t updates = 0;
    bool readable = false; ///< Confirmed for all namespaces since the last update.
  };

  task<> confirm_type(const policies::schema::descriptor& type, std::string ns, caf::timespan timeout);

  actor_core& self_;
  const apiserver::apiserver_actor& server_;
  std::map<api::group_resource, type_state> types_;
};

} // namespace troupe::actors::controller
