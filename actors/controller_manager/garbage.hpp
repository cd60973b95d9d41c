#pragma once
#include "actors/controller_manager/readable_check.hpp"
#include "actors/controller_manager/remote_objects.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/controller/controller.hpp"
#include "policies/controller_manager/garbage_collector/garbage.hpp"

namespace troupe::actors::controller {

/// Follows all stored types except Events.
using garbage_collector_actor = informer::follower_actor::extend<
    /// The resource types of the cluster have changed.
    caf::reacts_to<changed_atom, types::type_set>>;

/// The garbage collector: the graph of owners over all types, worked off by uid. Its plans may first ask the API server
/// whether an owner that no informer shows is really gone.
struct garbage_state {
  static inline const char* name = "garbage_collector";
  using self_pointer = stateful<garbage_state, garbage_collector_actor::base>*;
  explicit garbage_state(self_pointer s) : self(s) {}

  void process_backlog();
  void changed(const informer::update& u);
  void put(const api::group_resource& type, const api::object_ptr& object, const tracing::context& cause = {});
  void remove(const api::object& object, const tracing::context& cause = {});
  void add_key(const std::string& uid, const tracing::context& cause);
  void types_changed(const policies::schema::registry& types);
  [[nodiscard]] remote_objects::callbacks remote_callbacks();
  void pump();
  task<> work(std::string uid);
  // These tasks set `error` if a request fails.
  task<> verify(const std::string& uid, std::vector<controllers::owner_reference>& owners, std::string& error);
  task<> look_up(controllers::owner_reference owner, const std::string& ns, std::string& error);
  task<> run_step(const controllers::step& step, std::string& error);
  /// Whether the graph has all dependents of an owner. Only then may a plan remove the owner's finalizer.
  task<bool> confirm_dependents(api::object_ptr owner, std::string& error);
  [[nodiscard]] apiserver::client api_client() const { return {self->core(), api, config.call_timeout}; }
  /// An empty error means success.
  void done(const std::string& uid, const std::string& error);

  self_pointer self;
  health::reporter problems{*self};
  std::map<std::string, std::string> failing; ///< The subjects of the reported problems, by UID.
  environment_ptr env;
  controller_config config;
  directory::directory_actor directory;
  apiserver::apiserver_actor api;
  readable_check readable{self->core(), api};
  informer::update_backlog backlog;
  controllers::owner_graph graph;
  controllers::absent_owners absent;
  remote_objects remote{self->core(), problems, api, graph, remote_callbacks()};
  std::set<api::group_resource> seen, expected;
  policies::queueing::retry_queue<std::string> queue;
  tracing::pending_causes<std::string> causes;
  std::size_t in_work = 0;
  std::optional<policies::queueing::instant> armed; ///< When the queue's timer fires.
  bool types_known = true; ///< false: more are expected when the server has read all of its types
  bool pumping = false;    ///< uids are being taken from the queue
  bool continuing = false; ///< a message to go on with the queue is under way
};

garbage_collector_actor::behavior_type garbage_collector(garbage_state::self_pointer self, environment_ptr env,
                                                         directory::directory_actor directory,
                                                         controller_config config);

} // namespace troupe::actors::controller
