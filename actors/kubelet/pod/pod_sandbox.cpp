#include "actors/framework/api_client/client.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include "actors/kubelet/pod/pod_devices.hpp"
#include "policies/api/views/node_v1.hpp"
#include "policies/kubelet/pod/sandbox_config.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
constexpr api::duration sandbox_pause = std::chrono::seconds(5);

sandbox_failure creation_failed(std::string_view reason) {
  return {"FailedCreatePodSandBox", fmt::format("Failed to create pod sandbox: {}", reason), sandbox_pause};
}
} // namespace

void pod_state::make_sandbox() {
  if (!record.sandbox_id.empty()) return retire_sandbox();
  start_task(start_sandbox());
}

task<> pod_state::start_sandbox() {
  record.sandbox_busy = true;
  std::optional<sandbox_failure> failure;
  try {
    auto preparation = prepare_sandbox();
    preparation.cancel_if([this] { return record.ending; });
    const auto handler = co_await preparation;
    co_await run_sandbox(handler); // Not cancelled: the pod must learn the ID to remove the sandbox.
  } catch (const task_cancelled&) {
    // The sync below cleans up.
  } catch (const request_error& error) {
    failure = creation_failed(user_text(error.cause()));
  } catch (const sandbox_failure& thrown) {
    failure = thrown;
  }
  if (failure) {
    if (!failure->event_reason.empty()) event(true, failure->event_reason, failure->message);
    record.sandbox_hold_until = steady_now() + failure->backoff;
  }
  record.sandbox_busy = false;
  sync();
}

/// Gets everything that the sandbox needs, and returns its runtime handler.
task<std::string> pod_state::prepare_sandbox() {
  if (const auto why = node::sandbox_complaint(*pod, ctx->config.abilities); !why.empty()) throw creation_failed(why);
  co_await allocate_devices(*this);
  co_await volumes.mount();
  co_await prepare_resource_claims(*this);
  co_return co_await runtime_handler();
}

/// The RuntimeClass is read for each sandbox, because its handler may change.
task<std::string> pod_state::runtime_handler() {
  const std::string class_name(view().spec().runtime_class_name().value_or(""));
  if (class_name.empty()) co_return std::string();
  const auto call = apiserver::get(node_user(), {"node.k8s.io", "v1", "runtimeclasses"}, {{}, class_name});
  const auto reply = co_await call_api(call);
  if (!reply->ok()) throw creation_failed(reply->message());
  co_return std::string(nodev1::runtime_class(*reply->object).handler());
}

task<> pod_state::run_sandbox(std::string handler) {
  auto dns = ctx->config.dns;
  if (ctx->config.host_dns) dns.host = ctx->config.host_dns();
  auto config = node::sandbox_config_of(*pod, record.sandbox_attempts, dns, ctx->config.logs_dir);
  config.handler = std::move(handler);
  if (!view().spec().host_users().value_or(true)) config.first_user = ctx->users->take(std::string(pod->uid()));
  const bool host_network = config.host_network;
  ++record.sandbox_attempts;
  const auto sandbox = co_await cri().run_sandbox(std::move(config));
  record.sandbox_id = sandbox->id;
  record.sandbox_ready = sandbox->ready;
  record.ips = host_network ? record.host_ips : sandbox->ips;
  arm_usage(ctx->config.usage_interval);
}

void pod_state::sandbox_broke(const std::string& id) {
  if (id != record.sandbox_id) return;
  record.sandbox_ready = false;
  sync();
}

/// Ends what is left of a sandbox that broke. Its containers end with it and count as never started, so that init
/// containers run anew in the next one; whether there is a next one is for the plan to say.
void pod_state::retire_sandbox() {
  record.sandbox_busy = true;
  event(false, "SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
  cri().remove_sandbox(record.sandbox_id)
    .then(
      [this] {
        record.sandbox_id.clear();
        for (auto& [container, r] : record.containers) {
          if (r.running()) {
            r.current->state = node::run_state::exited;
            r.current->exit_code = 137;
            r.current->reason = "ContainerStatusUnknown";
            r.current->message = "The container could not be located when the pod was terminated";
            r.current->finished = now();
            std::erase_if(probes, [&, name = container](auto& p) { return p.container == name; });
          }
          r.started = r.ready = r.hooked = r.holds_next = false;
          r.stale = r.current.has_value();
          stopping.erase(container);
        }
        record.sandbox_busy = false;
        sync();
      },
      [this](caf::error& e) {
        event(true, "FailedKillPod", "error killing pod: " + user_text(e));
        record.sandbox_busy = false;
        record.sandbox_hold_until = steady_now() + sandbox_pause;
        sync();
      });
}

void pod_state::stop_sandbox() {
  if (record.sandbox_busy || record.sandbox_id.empty()) return;
  record.sandbox_busy = true;
  cri().stop_sandbox(record.sandbox_id)
    .then(
      [this] {
        record.sandbox_busy = false;
        record.sandbox_ready = false;
        sync();
      },
      [this](caf::error&) {
        record.sandbox_busy = false;
        wake_at(now() + sandbox_pause);
      });
}

} // namespace troupe::actors::kubelet
