#pragma once
#include "actors/cloud_controller/interface.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/informer/pending_causes.hpp"
#include "policies/cloud_controller/pod_routes.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/framework/queueing/work_queue.hpp"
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
struct work_item {
  enum class kind : std::uint8_t { describe, balancer, all_balancers, instance, routes };
  kind what = kind::describe;
  api::object_key key{}; ///< of a Service or a node
  auto operator<=>(const work_item&) const = default;
  /// The subject of its health problems.
  [[nodiscard]] std::string subject() const;
};

/// Follows Services and Nodes, and EndpointSlices if the provider needs them.
using controller_actor = informer::follower_actor::extend<
    /// The provider has a new result for the Service with this namespace and name.
    caf::reacts_to<refresh_atom, std::string, std::string>>;

struct controller_state {
  static inline const char* name = "cloud_controller";
  using self_pointer = stateful<controller_state, controller_actor::base>*;
  explicit controller_state(self_pointer s) : self(s) {}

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
  task<> describe_provider(work_item t);
  void done(const work_item& t, std::optional<api::duration> again = {});
  void retry(const work_item& t, std::string_view why);
  task<rules::answer> call_provider(std::string_view operation, api::json::object request);
  task<rules::answer> call_provider(std::string_view operation) { return call_provider(operation, {}); }
  /// A request without a response yields status 503.
  task<apiserver::reply> call_api(apiserver::call_ptr request);
  void record(const api::object& about, bool warning, std::string_view reason, std::string message) const;

  // balancers.cpp
  void ask_again(const api::object_key& service);
  task<> sync_balancer(work_item t);
  task<> ensure(const work_item& t, const api::object_ptr& service);
  void record_ensured(const work_item& t, const api::object_ptr& service, const api::object_ptr& written,
                      const std::string& version, const std::string& refusal);
  /// Reports whether another client keeps overwriting the status, and schedules the next check.
  void report_overwrites(const work_item& t);
  task<> clean_up(const work_item& t, const api::object_ptr& service);
  task<> remove_stray(const work_item& t, std::string uid);
  /// Applies a merge patch, if any, and returns the Service. After a failure, schedules a retry and returns null.
  task<api::object_ptr> patch_service(const work_item& t, const api::object_ptr& service,
                                      std::optional<api::json::object> patch, std::string_view subresource);
  task<> compare_balancers(work_item t);

  task<> sync_instance(work_item t);
  task<> sync_routes(work_item t);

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
  policies::queueing::retry_queue<work_item> queue;
  tracing::pending_causes<work_item> causes;
  policies::queueing::instant paused_until{};       ///< as the provider has asked
  std::optional<policies::queueing::instant> armed; ///< when the timer fires
  bool pumping = false;
  std::string last_failure;
};

/// Does for Services, nodes and routes what the player of `cloud_provider` can do. Every request may be repeated, so
/// that it needs no memory of what was under way. With a provider that wants no comparisons it has no timer while all
/// is in order.
controller_actor::behavior_type controller(controller_state::self_pointer self, environment_ptr env,
                                           const directory::directory_actor& directory, controller_config config);

} // namespace troupe::actors::cloud
