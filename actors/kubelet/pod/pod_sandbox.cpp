#include "actors/kubelet/pod/pod_sandbox.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/pod_failures/recorder.hpp"
#include "policies/api/views/node_v1.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {

constexpr api::duration sandbox_backoff = std::chrono::seconds(5);

node::cluster_dns current_dns(const pod_context& context) {
  const auto& config = context.config();
  auto dns = config.dns;
  if (config.host_dns) dns.host = config.host_dns(context.view());
  return dns;
}

/// Attributes the failed lookups and dropped connections of the sandbox's addresses to this pod.
void assign_addresses(const pod_context& context, const node::cluster_dns& dns) {
  if (!context.config().disk || context.view().spec().host_network()) return; // Hollow pods have no traffic.
  const auto searches = node::pod_dns(context.view(), dns).searches;
  pod_failures::recorder(*context.self).with_log([&](auto& log, auto now) {
    log.assign(std::string(context.pod->uid()), context.record.ips, searches, now);
  });
}

void release_addresses(const pod_context& context) {
  pod_failures::recorder(*context.self).with_log([&](auto& log, auto now) { log.release(context.pod->uid(), now); });
}

} // namespace

sandbox_failure pod_sandbox::creation_failed(std::string_view reason) {
  return {"FailedCreatePodSandBox", fmt::format("Failed to create pod sandbox: {}", reason), sandbox_backoff};
}

bool pod_sandbox::adopt(const std::vector<runtime::sandbox_status>& sandboxes) {
  const runtime::sandbox_status* newest = nullptr;
  for (const auto& each : sandboxes)
    if (!newest || each.config.attempt >= newest->config.attempt) newest = &each;
  if (!newest) return false;
  for (const auto& each : sandboxes)
    if (&each != newest)
      actors::notify(context_.config().runtime.pods, remove_atom::value, runtime::sandbox_id{each.id});
  context_.record.sandbox_id = newest->id;
  context_.record.sandbox_attempts = newest->config.attempt + 1;
  context_.record.sandbox_ready = newest->ready;
  if (newest->config.limits.cpu_shares > 0) context_.record.limits = newest->config.limits;
  context_.record.ips = policies::node::pod_ips(newest->config.host_network, newest->ips, context_.record.host_ips);
  if (newest->ready) assign_addresses(context_, current_dns(context_));
  return true;
}

// The RuntimeClass is read for each sandbox, because its handler may change.
task<std::string> pod_sandbox::runtime_handler() {
  const std::string name(context_.view().spec().runtime_class_name().value_or(""));
  if (name.empty()) co_return std::string();
  const auto call = apiserver::get(context_.node_user(), {"node.k8s.io", "v1", "runtimeclasses"}, {{}, name});
  auto& saved = context_.checkpoint.runtime_handler;
  if (context_.is_offline() && !saved.empty()) co_return saved;
  const auto reply = co_await context_.call_api(call);
  if (!reply->ok()) throw creation_failed(reply->message());
  std::string handler(nodev1::runtime_class(*reply->object).handler());
  if (context_.saves_checkpoints()) {
    saved = handler;
    context_.save_checkpoint();
  }
  co_return handler;
}

task<> pod_sandbox::run(std::string handler) {
  const auto dns = current_dns(context_);
  for (const auto& warning : node::dns_warnings(*context_.pod, dns))
    context_.event(true, "DNSConfigForming", warning);
  auto config =
      node::sandbox_config_of(*context_.pod, context_.record.sandbox_attempts, dns, context_.config().logs_dir);
  config.handler = std::move(handler);
  config.first_user = context_.first_user;
  const bool host_network = config.host_network;
  ++context_.record.sandbox_attempts;
  context_.record.limits = config.limits;
  context_.record.resources = context_.view().spec().resources().document();
  const auto sandbox = co_await context_.cri().run_sandbox(std::move(config));
  context_.record.sandbox_id = sandbox->id;
  context_.record.sandbox_ready = sandbox->ready;
  context_.record.ips = policies::node::pod_ips(host_network, sandbox->ips, context_.record.host_ips);
  assign_addresses(context_, dns);
}

task<> pod_sandbox::remove_broken() {
  context_.record.sandbox_busy = true;
  release_addresses(context_);
  context_.event(false, "SandboxChanged", "Pod sandbox changed, it will be killed and re-created.");
  try {
    co_await context_.cri().remove_sandbox(context_.record.sandbox_id);
    context_.record.sandbox_id.clear();
    containers_.on_sandbox_removed();
  } catch (const request_error& error) {
    context_.event(true, "FailedKillPod", "error killing pod: " + user_text(error.cause()));
    context_.record.sandbox_hold_until = context_.steady_now() + sandbox_backoff;
  }
  context_.record.sandbox_busy = false;
  context_.sync();
}

task<> pod_sandbox::stop() {
  if (context_.record.sandbox_busy || context_.record.sandbox_id.empty()) co_return;
  context_.record.sandbox_busy = true;
  release_addresses(context_);
  const auto stopped = co_await context_.cri().stop_sandbox(context_.record.sandbox_id).or_error();
  context_.record.sandbox_busy = false;
  if (!stopped) {
    context_.event(true, "FailedKillPod", "error killing pod: " + user_text(stopped.error()));
    co_return context_.wake_in(sandbox_backoff);
  }
  context_.record.sandbox_ready = false;
  context_.sync();
}

} // namespace troupe::actors::kubelet
