#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/metrics/interface/interface.hpp"
#include <caf/timespan.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <functional>

namespace troupe::actors::metrics {

struct collector_config {
  caf::timespan fresh = std::chrono::seconds(5); ///< so long a node is not asked again
  caf::timespan find_timeout = std::chrono::milliseconds(500);
  caf::timespan node_timeout = std::chrono::seconds(3);
};

/// Asks kubelets what their nodes use when somebody wants to know: nothing is stored, and nobody is asked in vain.
struct collector_state {
  static inline const char* name = "metrics";
  using self_pointer = stateful<collector_state, metrics_actor::base>*;
  explicit collector_state(self_pointer s) : self(s) {}

  using node_ptr = std::shared_ptr<const node_figures>;
  struct entry {
    node_ptr known; ///< null: it did not answer
    caf::actor_clock::time_point asked{};
    bool ever = false;
    std::vector<std::function<void(const node_ptr&)>> waiting;
  };
  task<shared<figures>> read(shared<std::vector<std::string>> wanted);
  task<> add_usage(const std::string& node, figures& all);
  task<> refresh(std::string node);
  void arrived(const std::string& node, node_ptr answer);

  self_pointer self;
  directory::directory_actor directory;
  collector_config config;
  std::map<std::string, entry, std::less<>> nodes;
};

/// Offers itself in the directory.
metrics_actor::behavior_type collector(collector_state::self_pointer self, const directory::directory_actor& directory,
                                       collector_config config);

} // namespace troupe::actors::metrics
