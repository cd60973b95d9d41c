#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/backlog.hpp"
#include "actors/framework/informer/pending_causes.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/framework/types/interface.hpp"
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/loop_guard.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/controller/start_bursts.hpp"
#include "policies/framework/controller/unconfirmed_pods.hpp"
#include "policies/framework/queueing/work_queue.hpp"
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::metrics {

/// Counts the work of a controller under the names of client-go's queues.
struct queue_meter {
  explicit queue_meter(const std::string& name)
      : depth(instruments::instance().count({"workqueue_depth", "gauge", "[ALPHA] Current depth of workqueue"},
                                            {{"name", name}})),
        adds(instruments::instance().count(
            {"workqueue_adds_total", "counter", "[ALPHA] Total number of adds handled by workqueue"},
            {{"name", name}})),
        retries(instruments::instance().count(
            {"workqueue_retries_total", "counter", "[ALPHA] Total number of retries handled by workqueue"},
            {{"name", name}})),
        work(instruments::instance().measure({"workqueue_work_duration_seconds", "histogram",
                                              "[ALPHA] How long in seconds processing an item from workqueue takes."},
                                             {{"name", name}}, {1e-4, 1e-3, 1e-2, 0.1, 1, 10})),
        waited(instruments::instance().measure(
            {"workqueue_queue_duration_seconds", "histogram",
             "[ALPHA] How long in seconds an item stays in workqueue before being requested."},
            {{"name", name}}, {1e-4, 1e-3, 1e-2, 0.1, 1, 10})) {}
  std::shared_ptr<cell> depth, adds, retries;
  std::shared_ptr<histogram> work, waited;
};

} // namespace troupe::actors::metrics

namespace troupe::actors::controller {

namespace controllers = policies::controllers;

/// All that a controller sees: one table per type that it follows.
class tables {
public:
  [[nodiscard]] api::object_table& of(const api::group_resource& type) { return all_[type]; }
  [[nodiscard]] const api::object_table& of(const api::group_resource& type) const;
  void erase(const api::group_resource& type) { all_.erase(type); }

  /// What `binding::more_types` has named.
  std::vector<api::group_resource> more;
  node_list members; ///< Empty unless the binding has `member_keys`

private:
  std::map<api::group_resource, api::object_table> all_;
};

using enqueue = std::function<void(const api::object_key&)>;
using members_handler = std::function<void(const node_list&)>;
struct controller_state;

/// One kind of controller: what it follows, which keys a change concerns, and its plan.
struct binding {
  std::string name;                       ///< "deployment": component of its events
  std::vector<api::group_resource> types; ///< whose informers it needs; nothing is planned before all are there
  std::function<void(const api::group_resource&, const informer::change&, const tables&, const enqueue&)> keys;
  std::function<controllers::plan(const tables&, const api::object_key&, api::time_point now)> plan;
  /// Types that it follows besides, chosen from those that the server has.
  std::function<std::vector<api::group_resource>(const policies::schema::registry&)> more_types = nullptr;
  std::size_t in_work_max = 16;  ///< keys worked on at a time
  api::group_resource keys_of{}; ///< type whose keys they are; unnamed: the first of `types`
  /// If set, the controller also follows the node records. It names the keys that a change of them concerns.
  std::function<void(const tables&, const enqueue&)> member_keys = nullptr;
  /// Called when a complete list replaces a type's objects. `keys` has seen the removals by then, and afterwards
  /// sees every object as new.
  std::function<void()> on_replace = nullptr;
  /// Set for a controller whose pods must not run twice. It must have its own backoff for pods that fail.
  bool creates_pods_once = false;
  bool accepts_batches = false; ///< See `informer::accept_batches`.

  /// Replaces `member_keys` for a binding that needs timers or roles of its own. The actor calls it once at its start.
  std::function<members_handler(controller_state&)> track_members = nullptr;
  [[nodiscard]] const api::group_resource& key_type() const { return keys_of.resource.empty() ? types[0] : keys_of; }
};

/// A key that keeps failing for this long is a health problem.
inline constexpr std::chrono::minutes failure_grace{2};

struct controller_config {
  caf::timespan call_timeout{std::chrono::seconds(15)};
  /// How long a key waits for the informers to show its own writes before it is planned all the same.
  caf::timespan echo_timeout{std::chrono::seconds(5)};
  /// The same for a creation, which an outdated view would repeat.
  caf::timespan creation_echo_timeout{std::chrono::minutes(5)};
  policies::queueing::retry_config retry{};
  /// The keys in work share this number of requests in flight. Without a limit, a few large ReplicaSets would fill the
  /// API server's queues, and all other clients would wait behind them.
  std::size_t calls_max = 128;
};

struct controller_state {
  static inline const char* name = "controller";
  /// So many plans are made for one message.
  static constexpr std::size_t plans_in_turn = 256;
  using self_pointer = stateful<controller_state>*;
  explicit controller_state(self_pointer s) : self(s) {}

  /// A write of this controller that an informer has not shown yet.
  struct echo {
    api::group_resource type;
    api::object_key key;
    std::string uid;           ///< of a removal: gone or being deleted is enough
    std::int64_t revision = 0; ///< of any other write
    bool created = false;
  };
  /// The API server had no memory or storage for a pod of this owner.
  struct capacity_backoff {
    api::object_ptr owner;
    policies::queueing::instant until;
  };
  /// One key in work.
  struct job {
    controllers::plan plan;
    api::object_ptr owner;              ///< The object of the key; null if there is none.
    std::size_t open = 0;               ///< steps under way
    std::optional<troupe::error> error; ///< of the first failed step
    /// The rest of the batch is not sent, because each step would probably wait for its timeout too.
    bool api_unreachable = false;
    std::vector<echo> echoes;
    std::uint64_t round = 0; ///< dates the timer of the echoes
    policies::queueing::instant begun{};
  };

  // controller.cpp
  void process_backlog();
  void changed(const informer::update& u);
  void types_changed(const policies::schema::registry& types);
  void members_changed(const node_list& members);
  void follow(const api::group_resource& type);
  void add_keys(const api::group_resource& type, const informer::change& c);
  void pump();
  void arm_timer();
  [[nodiscard]] policies::queueing::duration capacity_backoff_left(const api::object_key& key, const job& next);
  void begin(const api::object_key& key);
  [[nodiscard]] bool synced() const noexcept {
    return types_known && backlog.empty() && seen.size() == what.types.size() &&
           !(what.member_keys && view.members.empty());
  }

  // steps.cpp
  task<> run_plan(api::object_key key);
  task<> run_batch(const api::object_key& key, controllers::batch steps);
  task<> run_on_api(const api::object_key& key, const controllers::step& s);
  task<> run_on_node(const api::object_key& key, const controllers::step& s);
  void step_done(const api::object_key& key, const controllers::step& s, const apiserver::reply& r);
  void step_failed(const api::object_key& key, const controllers::step& s, const std::string& why,
                   error_code code = error_code::unknown);
  void finish(const api::object_key& key);
  void release(const api::object_key& key);
  void check_echoes();
  void echo_timed_out(const api::object_key& key, std::uint64_t round);
  [[nodiscard]] bool shown(const echo& e) const;
  void record(const controllers::event& e, std::string_view object_name, std::string_view error) const;
  /// For who follows the way of what a step has made or taken away; `sent`: when it was asked for.
  void note(const api::object_key& key, const controllers::step& s, const apiserver::reply& r, api::time_point sent);

  // problems.cpp
  [[nodiscard]] std::string subject_of(const api::object_key& key) const;
  /// An empty error means success.
  void report_result(const api::object_key& key, const std::string& error) const;
  void report_exception(const std::string& subject, const std::exception& error) const;
  void throttle(const api::object_key& key, job& j);

  self_pointer self;
  health::reporter problems{*self};
  controllers::loop_guard loops;
  std::map<api::object_key, health::problem_kind> looping;    ///< The problems that were reported.
  std::unique_ptr<controllers::unconfirmed_pods> unconfirmed; ///< Null without `creates_pods_once`.
  binding what;
  members_handler on_members; ///< Null without `track_members`.
  environment_ptr env;
  controller_config config;
  directory::directory_actor directory;
  apiserver::apiserver_actor api;
  events::recorder_actor recorder;
  informer::update_backlog backlog;
  tables view;
  bool types_known = true; ///< false: `more_types` may name more when the server has read all of its types
  std::map<api::group_resource, std::int64_t> seen; ///< revision that each type's informer has told everything up to
  policies::queueing::retry_queue<api::object_key> queue;
  tracing::pending_causes<api::object_key> causes;
  std::map<api::object_key, policies::queueing::instant> added; ///< since when keys of changed objects wait
  std::map<api::object_key, capacity_backoff> out_of_capacity;
  std::map<api::object_key, job> jobs;
  std::optional<metrics::queue_meter> meter;
  std::uint64_t rounds = 0;
  std::optional<policies::queueing::instant> armed; ///< when the queue's timer fires
  bool pumping = false;                             ///< keys are being taken from the queue
  bool continuing = false;                          ///< a message to go on with the queue is under way
  controllers::start_bursts bursts;
};

/// `controller(self, binding, environment, directory, config)`: level-driven; works off a deduplicating queue of keys,
/// one plan of a key at a time, and plans a key again only when the informers show what it wrote itself.
caf::behavior controller(controller_state::self_pointer self, binding what, environment_ptr env,
                         const directory::directory_actor& directory, controller_config config);

} // namespace troupe::actors::controller
