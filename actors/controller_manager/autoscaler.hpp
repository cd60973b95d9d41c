#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/controller/controller.hpp"
#include "policies/controller_manager/autoscaler/horizontal_autoscaler.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <string>

namespace troupe::actors::controller {

struct autoscaler_settings {
  controllers::autoscaler_config rules{};
  caf::timespan sync_period{std::chrono::seconds(15)}; ///< between two looks at one autoscaler
  caf::timespan call_timeout{std::chrono::seconds(15)};
};

/// Follows HorizontalPodAutoscalers.
using autoscaler_actor = informer::follower_actor;

/// The horizontal pod autoscaler. It follows no informer but that of autoscalers: scale, pods and their figures are
/// asked for at each look, which is due by time and not by change.
struct autoscaler_state {
  static inline const char* name = "horizontal_autoscaler";
  using self_pointer = stateful<autoscaler_state, autoscaler_actor::base>*;
  explicit autoscaler_state(self_pointer s) : self(s) {}

  struct entry {
    object_handle object;
    controllers::autoscaler_memory memory;
    std::string selector;    ///< of the target, as its scale said last
    std::uint64_t round = 0; ///< dates the timer of the next look
    bool busy = false;
  };
  /// The state of a target, as one sync has read it.
  struct observation {
    object_handle scale;
    std::vector<api::object_ptr> pods;
    std::vector<error_or<api::object_ptr>> answers; ///< One for each metric.
    error_or<std::vector<api::object_ptr>> usage = failure("no selector");
  };

  void changed(const informer::update& u);
  void begin(const api::object_key& key);
  task<> sync(object_handle autoscaler);
  /// Returns nothing if the sync must end without a new status.
  task<std::optional<controllers::autoscaler_plan>> scale_target(const object_handle& autoscaler);
  /// Reads the target's pods and metrics. Returns false if the sync must end.
  task<bool> read_metrics(const object_handle& autoscaler, observation& seen);
  task<error_or<>> write_status(const object_handle& autoscaler, const controllers::autoscaler_plan& plan);
  [[nodiscard]] std::vector<std::string> rivals_of(std::string_view ns, const observation& seen) const;
  [[nodiscard]] entry* find(const object_handle& autoscaler);
  [[nodiscard]] controllers::look_time look_time() const;
  /// Returns a successful reply, or the reason why there is none.
  task<error_or<shared<apiserver::reply>>> call_api(apiserver::call_ptr request);

  self_pointer self;
  environment_ptr env;
  autoscaler_settings config;
  apiserver::apiserver_actor api;
  events::recorder_actor recorder;
  std::map<api::object_key, entry> all;
};

autoscaler_actor::behavior_type horizontal_autoscaler(autoscaler_state::self_pointer self, environment_ptr env,
                                                      directory::directory_actor directory, autoscaler_settings config);

} // namespace troupe::actors::controller
