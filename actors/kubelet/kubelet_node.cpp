#include "actors/framework/api_client/call_timer.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/node/extended_resources.hpp"
#include "policies/kubelet/node/node_addresses.hpp"
#include "policies/kubelet/node/node_object.hpp"
#include <caf/send.hpp>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors::kubelet {

namespace rules = policies::node;
using apiserver::resource_path;

namespace {
const resource_path nodes{"", "v1", "nodes"};
const resource_path leases{"coordination.k8s.io", "v1", "leases"};
/// As a kubelet waits between attempts to register (kubernetes, kubelet_node_status.go).
constexpr std::chrono::milliseconds first_pause{100}, longest_pause{7000};

rules::node_health runtime_down(const caf::error& e) { return {.problem = "container runtime is down: " + text_of(e)}; }

/// An empty `cause` reports success.
void report_node_call(const kubelet_state& k, const char* reason, const std::string& cause) {
  const health::problem_kind kind{reason, "Check the connection to the control plane, and its admission webhooks.",
                                  std::chrono::minutes(1)};
  kind.set(k.problems, k.node_subject(), cause);
}

/// Finds out whether the host has everything that the runtime needs to start containers.
task<rules::node_health> check_runtime(kubelet_state& k) {
  const auto& config = k.ctx->config;
  rules::node_health health;
  if (!config.disk) co_return health; // A hollow node needs nothing from its host.
  try {
    const auto found =
        co_await k.self->request(config.runtime.pods, config.runtime_timeout, runtime::version_atom::value);
    for (const auto& c : found->conditions)
      if (c.fatal) health.problem += (health.problem.empty() ? "container runtime is not ready: " : "; ") + c.message;
  } catch (const request_error& error) {
    health = runtime_down(error.cause());
  }
  co_return health;
}

apiserver::call_ptr lease_call(const kubelet_state& k) {
  const auto& config = k.ctx->config;
  auto lease = rules::lease_object(config.facts.name, k.node->uid(), config.lease_seconds, k.ctx->env->now());
  if (!k.lease_made) return apiserver::create(k.node_user(), leases, std::move(lease));
  api::json::object patch;
  patch["spec"] = lease.at("spec");
  return apiserver::merge_patch(k.node_user(), leases, {"kube-node-lease", config.facts.name}, patch);
}

/// Sets the kubelet's labels once after each registration. An administrator can change them afterwards.
task<> write_node_labels(kubelet_state& k) {
  const auto labels = rules::node_label_changes(k.ctx->config.facts, *k.node);
  k.labels_written = labels.empty();
  if (labels.empty()) co_return report_node_call(k, "NodeLabelsNotWritten", "");
  const auto patch = apiserver::merge_patch(k.node_user(), nodes, k.node->key(), {{"metadata", {{"labels", labels}}}});
  const auto reply = co_await k.try_call(patch, "NodeLabelsNotWritten");
  k.labels_written = reply && reply->ok();
  if (k.labels_written && reply->object) k.node = reply->object;
}

std::vector<rules::node_image> node_images_of(const std::vector<runtime::image_info>& images) {
  std::vector<rules::node_image> list;
  for (auto& i : images) {
    rules::node_image image{i.digests, i.size_bytes};
    image.names.insert(image.names.end(), i.tags.begin(), i.tags.end());
    list.push_back(std::move(image));
  }
  return list;
}
} // namespace

void kubelet_state::retry_later() {
  if (retrying) return;
  retrying = true;
  retry_pause = retry_pause == api::duration{} ? first_pause : std::min<api::duration>(2 * retry_pause, longest_pause);
  self->delayed_send(self, retry_pause, retry_atom::value);
}

task<shared<apiserver::reply>> kubelet_state::try_call(apiserver::call_ptr call, const char* reason) {
  const apiserver::call_timer timer(call->what);
  shared<apiserver::reply> reply;
  std::string cause;
  try {
    reply = co_await self->request(api, ctx->config.call_timeout, call_atom::value, call);
    if (!reply->ok()) cause = fmt::format("status {}: {}", reply->code, reply->message());
  } catch (const request_error& error) {
    cause = error.what();
  }
  timer.finish(reply ? reply->code : 0);
  report_node_call(*this, reason, cause);
  co_return reply;
}

task<> kubelet_state::register_node() {
  if (registering || !api) co_return;
  registering = true;
  const auto& config = ctx->config;
  const auto server = api;
  // A Node that is created as Ready would get pods before its first status update.
  const auto health = co_await check_runtime(*this);
  auto call = apiserver::create(node_user(), nodes, rules::node_object(config.facts, health, ctx->env->now()));
  std::string reason;
  try {
    auto reply = co_await self->request(server, config.call_timeout, call_atom::value, call);
    if (reply->code == 409) { // The Node already exists.
      call = apiserver::get(node_user(), nodes, {"", config.facts.name});
      reply = co_await self->request(api, config.call_timeout, call_atom::value, call);
    }
    if (reply->ok()) {
      registered(reply->object);
      co_return;
    }
    reason = reply->message();
  } catch (const request_error& error) {
    reason = error.what();
  }
  registering = false;
  spdlog::warn("kubelet: registration_failed node={} why=\"{}\"", config.facts.name, reason);
  report_node_call(*this, "NodeRegistrationFailed", reason);
  retry_later();
}

void kubelet_state::registered(const object_handle& object) {
  registering = false;
  retry_pause = {};
  node = object;
  reported = object->status();
  reported_at = {}; // Of an earlier process or another node: report anew.
  report_node_call(*this, "NodeRegistrationFailed", "");
  labels_written = false;
  start_task(renew_lease());
  look_at_node();
  settle_statics();
  admit_pods();
}

void kubelet_state::pressure_changed(const rules::node_pressure& now) {
  auto& host = ctx->config.facts.name;
  for (auto& cause : now.begun_since(pressure)) {
    spdlog::warn("kubelet: eviction_threshold_met node={} why=\"{}\"", host, cause.text());
    if (node)
      events::record(ctx->config.recorder, apiserver::node(host), "kubelet", host, *node, true, "EvictionThresholdMet",
                     cause.text());
  }
  pressure = now;
  look_at_node();
}

void kubelet_state::look_at_node() {
  if (node && api && !status_busy) start_task(update_node_status());
}

/// Of what was reported, what others have put in its place.
void kubelet_state::see(const api::json::object& status) {
  api::json::array conditions = corev1::node_status(reported).conditions().document();
  if (conditions.empty()) return;
  for (auto& condition : conditions) {
    const corev1::node_condition ours(condition);
    const auto theirs = api::find_condition(corev1::node_status(status).conditions(), ours.type());
    if (theirs && theirs.status() != ours.status()) condition = theirs.document();
  }
  corev1::node_status_editor(reported).set_conditions(conditions);
}

task<> kubelet_state::update_node_status() {
  status_busy = true;
  if (!labels_written) co_await write_node_labels(*this);
  const auto& config = ctx->config;
  const api::object_key key{"", config.facts.name};
  // A control plane that missed the leases has marked the Node as unreachable, and only its kubelet can undo that.
  apiserver::call cached_read = *apiserver::get(node_user(), nodes, key);
  cached_read.query["resourceVersion"] = "0";
  const auto get_node = share(std::move(cached_read));
  const auto found = co_await try_call(get_node, "NodeUnreadable");
  const auto stored = found && found->ok() ? found->object : object_handle();
  if (stored) see(stored->status());
  if (stored && stored->revision() > node->revision()) node = stored;
  admit_pods();

  auto health = co_await check_runtime(*this);
  std::vector<rules::node_image> images;
  try {
    const auto present = co_await self->request(config.runtime.images, config.runtime_timeout, list_atom::value);
    images = node_images_of(*present);
  } catch (const request_error& error) {
    health = runtime_down(error.cause());
  }
  if (going_down) health.problem = "node is shutting down";
  health.memory_pressure = pressure.memory();
  health.disk_pressure = pressure.disk();
  health.pid_pressure = pressure.processes();
  health.network_reason = network_reason;
  health.network_message = network_message;
  const auto now = ctx->env->now();
  auto facts = config.facts;
  facts.devices = devices;
  const auto status = rules::node_status(facts, health, std::move(images), reported, now);
  const auto every = std::chrono::duration_cast<api::duration>(config.status_report);
  auto written = status;
  if (stored)
    for (const auto& change : rules::extended_resource_changes(stored->status(), status))
      written["allocatable"].as_object().insert(change);
  const bool first_report = reported_at == api::time_point{};
  status_busy = api && (written != status || rules::node_status_due(reported, status, reported_at, now, every));
  if (!status_busy) co_return report_node_call(*this, "NodeStatusNotWritten", "");

  // An empty setting removes an old ExternalIP once, and then leaves the type to the cloud controller.
  const bool owns_external_ip = facts.external_ip && (!facts.external_ip->empty() || first_report);
  if (auto addresses = rules::addresses_patch(stored ? corev1::node(*stored).status() : corev1::node_status(), status,
                                              owns_external_ip))
    written["addresses"] = std::move(*addresses);
  else
    written.erase("addresses");
  const auto patch = apiserver::strategic_patch(node_user(), nodes, key, {{"status", written}}, "status");
  const auto reply = co_await try_call(patch, "NodeStatusNotWritten");
  status_busy = false;
  if (reply && reply->ok()) {
    reported = status;
    reported_at = ctx->env->now();
    if (reply->object && reply->object->revision() > node->revision()) node = reply->object;
    admit_pods();
  } else if (reply && reply->code == 404) { // A running kubelet recreates its deleted Node.
    node = object_handle();
    lease_made = false;
    start_task(register_node());
  }
}

/// Creates the Lease if it is missing, and renews it if it exists.
task<> kubelet_state::renew_lease() {
  if (std::exchange(lease_busy, true)) co_return;
  while (node && api) {
    const bool renewing = lease_made;
    const auto call = lease_call(*this);
    const auto reply = co_await try_call(call, "NodeLeaseNotRenewed");
    if (!reply) break;
    if (!renewing) lease_made = reply->ok() || reply->code == 409;
    if (renewing && reply->code == 404) lease_made = false;
    if (reply->code != (renewing ? 404 : 409)) break;
  }
  lease_busy = false;
}

} // namespace troupe::actors::kubelet
