#pragma once
#include "actors/cloud_controller/interface.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "policies/cloud_controller/pod_routes.hpp"
#include "policies/framework/queueing/loop_backoff.hpp"
#include "policies/framework/queueing/retry_queue.hpp"
#include <set>

namespace troupe::actors::cloud {

namespace rules = policies::cloud;

struct controller_config {
  std::string cluster_id, cluster_cidr;
  caf::timespan call_timeout{std::chrono::seconds(15)};    ///< of the API server
  caf::timespan lost_node_period{std::chrono::seconds(5)}; ///< between two questions about a node that is not ready
  caf::timespan node_period{std::chrono::minutes(5)};      ///< the same for one that is
  policies::queueing::retry_config retry{.delay_min = std::chrono::milliseconds(100),
                                         .delay_max = std::chrono::seconds(60)};
  std::size_t in_work_max = 4;
};

/// One thing to bring into order. No task runs twice at a time.
struct task {
  enum class kind : std::uint8_t { describe, balancer, all_balancers, instance, routes };
  kind what = kind::describe;
  api::object_key key{}; ///< of a Service or a node
  auto operator<=>(const task&) const = default;
  /// The subject of its health problems.
  [[nodiscard]] std::string subject() const;
};

struct controller_state {
  static inline const char* name = "cloud_controller";
  using self_pointer = stateful<controller_state>*;
  explicit controller_state(self_pointer s) : self(s) {}
  using on_answer = std::function<void(const rules::answer&)>;
  using on_reply = std::function<void(const apiserver::reply&)>;
  using on_object = std::function<void(const api::object_ptr&)>;

  /// A load balancer that the provider has been asked for.
  struct balancer {
    std::string uid;
    std::string version;    ///< of the request whose answer the Service shows; empty: none
    std::uint64_t spec = 0; ///< fingerprints of the Service at that time
    std::uint64_t status = 0;
    std::int64_t written = 0; ///< revision of the last write: older versions of the Service say nothing
    std::string refusal;      ///< of that request; empty: it was granted
    policies::queueing::loop_backoff overwrites; ///< Of the status, by another client.
  };

  // controller.cpp
  void follow(const char* type);
  void changed(const informer::update& u);
  void node_changed(const informer::change& c);
  void pump();
  void describe_provider(const task& t);
  void done(const task& t, std::optional<api::duration> again = {});
  void retry(const task& t, std::string_view why);
  void ask(std::string_view operation, api::json::object request, const on_answer& then);
  void call(const apiserver::call_ptr& what, const on_reply& then);
  void record(const api::object& about, bool warning, std::string_view reason, std::string message) const;

  // balancers.cpp
  void ask_again(const api::object_key& service);
  void sync_balancer(const task& t);
  void ensure(const task& t, const api::object_ptr& service);
  void ensured(const task& t, const api::object_ptr& service, const std::string& version, const rules::answer& a);
  /// Reports whether another client keeps overwriting the status, and schedules the next check.
  void report_overwrites(const task& t);
  void clean_up(const task& t, const api::object_ptr& service);
  void remove_stray(const task& t, const std::string& uid);
  /// A merge patch; nothing to write is a success. After a failure the task is retried.
  void patch_service(const task& t, const api::object_ptr& service, const std::optional<api::json::object>& patch,
                     std::string_view subresource, const on_object& then);
  void compare_balancers(const task& t);

  // instances.cpp
  void sync_instance(const task& t);
  void apply_instance(const task& t, const api::object_ptr& node, const api::json::object& instance);
  void sync_routes(const task& t);
  /// Works off `steps` from the back.
  void next_route(const task& t, const std::shared_ptr<std::vector<rules::route_step>>& steps,
                  const std::string& failure);

  self_pointer self;
  health::reporter problems{*self};
  environment_ptr env;
  controller_config config;
  directory::directory_actor directory;
  const apiserver::user who = apiserver::component("system:cloud-controller");
  apiserver::apiserver_actor api;
  events::recorder_actor recorder;
  provider_actor provider;
  std::optional<rules::provider_facts> facts; ///< nothing until the provider has described itself
  api::object_table services, nodes, slices;
  std::set<std::string> followed, synced;     ///< types
  std::optional<api::json::array> told_nodes; ///< what providers are told of `nodes`; nothing: to be made
  std::map<api::object_key, balancer> balancers;
  std::set<api::object_key> doubted;                       ///< to be asked for although nothing has changed here
  std::map<api::object_key, std::set<std::string>> strays; ///< ids of load balancers that may have no Service
  policies::queueing::retry_queue<task> queue;
  policies::queueing::instant paused_until{};       ///< as the provider has asked
  std::optional<policies::queueing::instant> armed; ///< when the timer fires
  bool pumping = false;
  std::string last_failure;
};

/// Does for Services, nodes and routes what the player of `provider_role` can do. Every request may be repeated, so
/// that it needs no memory of what was under way. With a provider that wants no comparisons it has no timer while all
/// is in order.
caf::behavior controller(controller_state::self_pointer self, environment_ptr env,
                         const directory::directory_actor& directory, controller_config config);

} // namespace troupe::actors::cloud
