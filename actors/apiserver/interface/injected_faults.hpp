#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/handle.hpp"
#include "policies/api/status.hpp"
#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>

namespace troupe::actors::apiserver {

using droppable_watch_actor = caf::typed_actor<
    /// Ends the watch.
    caf::reacts_to<stop_atom>>;

/// The faults that a chaos test injects into this API server. Only a node with `--allow-chaos` has this object.
/// Thread-safe.
class injected_faults {
public:
  enum class kind : std::uint8_t { drop_watches, conflict, throttle, slow_webhook };
  struct fault {
    kind type;
    std::string target;  ///< A user, or a webhook. An empty name matches all webhooks.
    std::int64_t amount; ///< The percentage of requests, or the delay in milliseconds.
    std::atomic<std::int64_t> hits = 0;
  };

  /// The fault is active for as long as the result is kept.
  [[nodiscard]] std::shared_ptr<const fault> inject(kind type, std::string target, std::int64_t amount);

  /// Returns the error with which the request must fail, if any.
  [[nodiscard]] std::optional<api::status> rejection_of(const call& request, std::uint64_t random);
  [[nodiscard]] std::chrono::milliseconds delay_of(std::string_view webhook);
  /// The session gets a `stop_atom` when its user's watches are dropped.
  void add_watch(std::string user, const droppable_watch_actor& session);

private:
  std::vector<std::shared_ptr<fault>> active();

  std::mutex mutex_;
  std::vector<std::weak_ptr<fault>> faults_;
  std::vector<std::pair<std::string, weak_handle<droppable_watch_actor>>> watches_;
  std::size_t prune_at_ = 0;
};

} // namespace troupe::actors::apiserver
