#pragma once
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_resource_claims.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <functional>
#include <optional>

namespace troupe::actors::kubelet {

/// Writes the status of one pod to the API, one request at a time.
class pod_status_manager {
public:
  /// `on_written` runs after each write that needs no retry. Its argument is false if the Pod no longer exists.
  /// `retry` runs after the backoff of a failed write.
  pod_status_manager(pod_context& context, pod_resource_claims& resource_claims, std::function<void(bool)> on_written,
                     std::function<void()> retry)
      : context_(context), resource_claims_(resource_claims), on_written_(std::move(on_written)),
        retry_(std::move(retry)) {}

  void set_first_seen(api::time_point time) { first_seen_ = time; }
  /// Also true during the backoff after a failed write.
  [[nodiscard]] bool writing() const { return writing_; }
  void report();

private:
  [[nodiscard]] bool wait_to_settle(std::string_view phase);
  [[nodiscard]] api::duration sandbox_report_delay();
  [[nodiscard]] bool wait_for_other_writer(bool is_repeat);
  [[nodiscard]] shared<apiserver::call> patch_call(api::json::object patch) const;
  /// `milestone` is recorded after a successful write, unless it is null.
  task<> write(shared<apiserver::call> call, std::uint64_t content, const char* milestone);
  void on_settle_timer() const;
  void back_off();
  void report_rejection(std::string_view cause) const;
  void checkpoint_status();

  pod_context& context_;
  pod_resource_claims& resource_claims_;
  std::function<void(bool)> on_written_;
  std::function<void()> retry_;
  api::time_point first_seen_{};
  actor_timer settle_timer_{context_.self->core(), "status_settled", [this] { on_settle_timer(); }};
  policies::queueing::backoff backoff_{std::chrono::milliseconds(500), std::chrono::seconds(10)};
  std::uint64_t written_ = 0; ///< The fingerprint of the last change that the API accepted.
  policies::queueing::loop_backoff repeats_;
  bool has_conflict_ = false;
  bool writing_ = false;
  bool settling_ = false;
  std::optional<api::time_point> sandbox_report_due_; ///< On the steady clock.
  /// The step that made the pod ready during an earlier write. A trace continues from it, and not from that write.
  tracing::context ready_cause_;
};

} // namespace troupe::actors::kubelet
