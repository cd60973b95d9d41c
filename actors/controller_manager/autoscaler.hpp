#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/controller/controller.hpp"
#include "policies/controller_manager/autoscaler/horizontal_autoscaler.hpp"
#include <map>
#include <string>

namespace troupe::actors::controller {

struct autoscaler_settings {
  controllers::autoscaler_config rules{};
  caf::timespan sync_period{std::chrono::seconds(15)}; ///< between two looks at one autoscaler
  caf::timespan call_timeout{std::chrono::seconds(15)};
};

/// The horizontal pod autoscaler. It follows no informer but that of autoscalers: scale, pods and their figures are
/// asked for at each look, which is due by time and not by change.
struct autoscaler_state {
  static inline const char* name = "horizontal_autoscaler";
  using self_pointer = stateful<autoscaler_state>*;
  explicit autoscaler_state(self_pointer s) : self(s) {}

  struct entry {
    object_handle object;
    controllers::autoscaler_memory memory;
    std::string selector;    ///< of the target, as its scale said last
    std::uint64_t round = 0; ///< dates the timer of the next look
    bool busy = false;
  };
  /// One look: what was found on the way.
  struct look {
    api::object_key key;
    object_handle autoscaler;
    apiserver::resource_path target;
    object_handle scale;
    std::vector<object_handle> pods;
    std::vector<controllers::adapter_answer> answers{}; ///< one for each metric that was asked for so far
  };
  using look_ptr = std::shared_ptr<look>;

  void changed(const informer::update& u);
  void begin(const api::object_key& key);
  void read_scale(const look_ptr& l);
  void read_pods(const look_ptr& l);
  void ask_adapters(const look_ptr& l);
  void read_metrics(const look_ptr& l);
  void decide(const look_ptr& l, const tl::expected<std::vector<object_handle>, std::string>& metrics);
  void write_scale(const look_ptr& l, const std::shared_ptr<controllers::autoscaler_plan>& plan);
  void write_status(const look_ptr& l, const controllers::autoscaler_plan& plan);
  void end(const api::object_key& key);
  [[nodiscard]] std::vector<std::string> rivals_of(const look& l) const;
  [[nodiscard]] entry* find(const look_ptr& l);
  [[nodiscard]] controllers::look_time look_time() const;

  /// Sends a call; `then` gets the reply, or the reason why there is none that is good.
  using on_reply = std::function<void(const tl::expected<shared<apiserver::reply>, std::string>&)>;
  void ask(apiserver::call_ptr what, const on_reply& then);

  self_pointer self;
  environment_ptr env;
  autoscaler_settings config;
  apiserver::apiserver_actor api;
  events::recorder_actor recorder;
  std::map<api::object_key, entry> all;
};

caf::behavior horizontal_autoscaler(autoscaler_state::self_pointer self, environment_ptr env,
                                    directory::directory_actor directory, autoscaler_settings config);

} // namespace troupe::actors::controller
