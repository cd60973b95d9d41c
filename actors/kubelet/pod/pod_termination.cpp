#include "actors/kubelet/pod/pod_termination.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/pod_failures/recorder.hpp"
#include "actors/kubelet/pod/pod_trace.hpp"
#include "policies/framework/health/problems/pod_cleanup_failed.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include "policies/kubelet/pod/termination.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
/// The containers of a force-deleted pod get this many seconds.
constexpr std::int64_t force_delete_grace = 2;
constexpr api::duration delete_backoff = std::chrono::seconds(2);
} // namespace

void pod_termination::sync() {
  if (finishing_) return;
  const auto stages = node::stop_stages(*context_.pod, context_.record);
  if (stages.empty()) {
    if (context_.has_unfinished_steps())
      volumes_.abort_mount();
    else if (resource_claims_.ensure_released())
      start_task(clean_up());
    return;
  }
  const auto grace = limit_grace(context_.gone ? force_delete_grace : node::grace_seconds(*context_.pod));
  const bool shortened = grace < current_grace_;
  if (current_grace_ < 0 || shortened) current_grace_ = grace;
  for (const auto& container : stages.front())
    if (shortened && containers_.is_stopping(container))
      start_task(containers_.kill_container(container, {context_.record.of(container).current->id}, grace));
    else
      containers_.stop(container, grace, node::stopping_text(container));
  context_.report();
}

void pod_termination::on_node_shutdown(std::int64_t seconds) {
  grace_max_ = seconds;
  if (context_.record.reason.empty() && !context_.record.ending) {
    context_.record.reason = node::shutdown_reason;
    context_.record.message = node::shutdown_message;
  }
  context_.sync();
}

task<> pod_termination::clean_up() {
  finishing_ = true;
  const auto& config = context_.config();
  pod_failures::recorder(*context_.self).with_log([this](auto& log, auto) {
    log.forget(std::string(context_.pod->uid()));
  });
  bool sandbox_removed = false;
  try {
    trace_step(pod_step::remove_sandbox);
    if (!context_.record.sandbox_id.empty()) co_await context_.cri().remove_sandbox(context_.record.sandbox_id);
    sandbox_removed = true;
    trace_step(pod_step::remove_volumes);
    co_await volumes_.unpublish();
    if (config.disk) {
      const auto logs = config.logs_dir.empty() ? std::string() : node::log_directory(config.logs_dir, *context_.pod);
      co_await context_.files().remove_pod(context_.directory(), logs);
    }
  } catch (const request_error& error) {
    if (sandbox_removed)
      context_.event(true, "FailedUnmount", user_text(error.cause()));
    else
      context_.event(true, "FailedKillPod", "error killing pod: " + user_text(error.cause()));
    retry(error.what());
    co_return;
  }
  cleaned_up_ = true;
  context_.record.sandbox_ready = false;
  trace_step(pod_step::report_status, "pod deleted");
  report_and_delete();
}

void pod_termination::report_and_delete() {
  if (context_.gone) return context_.self->quit();
  context_.report();
  if (!status_.writing()) delete_object();
}

void pod_termination::delete_object() {
  if (context_.gone) return context_.self->quit();
  if (!context_.pod->deleting()) return; // A rejected pod stays in the API until it is deleted.
  api::json::object options{{"gracePeriodSeconds", 0}, {"preconditions", {{"uid", context_.pod->uid()}}}};
  context_
      .call_api(apiserver::remove(context_.node_user(), {"", "v1", "pods"}, context_.pod->key(), std::move(options)))
      .then(
          [this](const shared<apiserver::reply>& reply) {
            // After a conflict, another pod has the name, so this one is gone.
            if (reply->ok() || reply->code == 404 || reply->code == 409) return context_.self->quit();
            retry(fmt::format("cannot delete the Pod: {}", reply->message()));
          },
          [this](caf::error& error) { retry("cannot delete the Pod: " + user_text(error)); });
}

/// The next sync repeats the cleanup.
void pod_termination::retry(std::string_view cause) {
  health::reporter(*context_.self).set(health::pod_cleanup_failed, context_.subject(), cause);
  finishing_ = false;
  context_.wake_in(delete_backoff);
}

} // namespace troupe::actors::kubelet
