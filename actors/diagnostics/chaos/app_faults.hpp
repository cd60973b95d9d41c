#pragma once
#include "actors/diagnostics/chaos/means.hpp"
#include "policies/text/error.hpp"
#include <deque>
#include <map>

namespace troupe::actors::chaos {

/// The active faults of a node that hit pods, API clients or webhooks.
class app_faults {
public:
  using time_point = std::chrono::steady_clock::time_point;
  struct entry {
    policies::chaos::app::order order;
    std::string user; ///< The user who injected it.
    time_point until;
    means::end_function end_pod_fault;
    std::shared_ptr<const apiserver::injected_faults::fault> api_fault;

    [[nodiscard]] std::string text() const;
  };

  /// Replaces an active fault with the same ID and target.
  [[nodiscard]] error_or<> begin(std::uint64_t number, entry fault, const means& how, apiserver::injected_faults& api);
  void end(std::uint64_t number);
  /// Ends the faults whose orders have this ID. The result has their "hits", the UIDs of the pods whose helper
  /// processes were "lost", and a "failure" on a new pod. It is empty if the ID is unknown or was healed.
  api::json::object end(std::string_view id);
  /// Whether the order's network fault is active with the same peers.
  [[nodiscard]] bool has(const policies::chaos::app::order& order) const;
  /// Returns the faults for a new pod, which `kubelet::sandbox_hook_actor` describes.
  [[nodiscard]] std::vector<entry> faults_for(const api::json::object& pod, time_point now) const;
  void note_failure(const std::string& id, std::string error) { result_of(id).failure = std::move(error); }
  void end_all();
  [[nodiscard]] const std::map<std::uint64_t, entry>& active() const { return active_; }

private:
  struct result {
    std::string id, failure{};
    std::int64_t hits = 0;
    api::json::array lost{};
    bool healed = false;
  };
  result& result_of(const std::string& id);

  std::deque<result> results_; ///< Of the latest IDs. The harness may request one long after its deadline.
  std::map<std::uint64_t, entry> active_;
};

} // namespace troupe::actors::chaos
