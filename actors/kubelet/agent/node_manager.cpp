#include "actors/kubelet/agent/node_manager.hpp"
#include "actors/framework/api_client/call_timer.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/framework/informer/history.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/framework/health/conditions.hpp"
#include "policies/framework/health/problems/node_condition_failing.hpp"
#include "policies/framework/health/problems/node_labels_not_written.hpp"
#include "policies/framework/health/problems/node_lease_not_renewed.hpp"
#include "policies/framework/health/problems/node_registration_failed.hpp"
#include "policies/framework/health/problems/node_status_not_written.hpp"
#include "policies/framework/health/problems/node_unreadable.hpp"
#include "policies/kubelet/node/node_object.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace rules = policies::node;
using apiserver::resource_path;

namespace {
const resource_path nodes{"", "v1", "nodes"};
const resource_path leases{"coordination.k8s.io", "v1", "leases"};
constexpr caf::timespan removal_time = std::chrono::seconds(5);

rules::node_health runtime_down(const caf::error& e) { return {.problem = "container runtime is down: " + text_of(e)}; }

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

/// An empty `cause` reports success.
void node_manager::report_node_call(const health::problem_kind& kind, const std::string& cause) {
  context_.problems.set(kind, context_.node_subject(), cause);
}

void node_manager::node_changed() {
  std::string cause;
  if (node_ && !policies::health::failing_node_conditions(node_->body()).empty())
    cause = policies::health::node_conditions_cause(node_->body(), health::problems_of(context_.self->home_system()),
                                                    context_.now());
  context_.problems.set(health::node_condition_failing, context_.node_subject(), cause);
  on_changed_();
}

/// Finds out whether the host has everything that the runtime needs to start containers.
task<rules::node_health> node_manager::check_runtime() {
  const auto& config = context_.config();
  rules::node_health health;
  if (!config.disk) co_return health; // A hollow node needs nothing from its host.
  try {
    const auto found = co_await context_.cri().status();
    for (const auto& c : found->conditions)
      if (c.fatal) health.problem += (health.problem.empty() ? "container runtime is not ready: " : "; ") + c.message;
  } catch (const request_error& error) {
    health = runtime_down(error.cause());
  }
  co_return health;
}

apiserver::call_ptr node_manager::lease_call() {
  const auto& config = context_.config();
  auto lease = rules::lease_object(config.facts.name, node_->uid(), config.lease_seconds, context_.now());
  if (!has_lease_) return apiserver::create(context_.node_user(), leases, std::move(lease));
  api::json::object patch;
  patch["spec"] = lease.at("spec");
  return apiserver::merge_patch(context_.node_user(), leases, {"kube-node-lease", config.facts.name}, patch);
}

/// Sets the kubelet's labels once after each registration. An administrator can change them afterwards.
task<> node_manager::write_node_labels() {
  const auto labels = rules::node_label_changes(context_.config().facts, *node_);
  labels_written_ = labels.empty();
  if (labels.empty()) co_return report_node_call(health::node_labels_not_written, "");
  const auto patch =
      apiserver::merge_patch(context_.node_user(), nodes, node_->key(), {{"metadata", {{"labels", labels}}}});
  const auto reply = co_await try_call(patch, health::node_labels_not_written);
  labels_written_ = reply && reply->ok();
  if (labels_written_ && reply->object) node_ = reply->object;
}

task<shared<apiserver::reply>> node_manager::try_call(apiserver::call_ptr call, const health::problem_kind& kind) {
  const apiserver::call_timer timer(call->what);
  shared<apiserver::reply> reply;
  std::string cause;
  try {
    reply = co_await context_.api_client().execute(call);
    if (!reply->ok()) cause = fmt::format("status {}: {}", reply->code, reply->message());
  } catch (const request_error& error) {
    cause = error.what();
  }
  timer.finish(reply ? reply->code : 0);
  report_node_call(kind, cause);
  co_return reply;
}

task<> node_manager::register_node() {
  if (node_ || registering_ || !context_.api_server) co_return;
  registering_ = true;
  const auto& config = context_.config();
  const auto server = context_.api_client();
  // A Node that is created as Ready would get pods before its first status update.
  const auto health = co_await check_runtime();
  auto call = apiserver::create(context_.node_user(), nodes, rules::node_object(config.facts, health, context_.now()));
  std::string reason;
  try {
    auto reply = co_await server.execute(call);
    if (reply->code == 409) { // The Node already exists.
      call = apiserver::get(context_.node_user(), nodes, {"", config.facts.name});
      reply = co_await context_.api_client().execute(call);
    }
    if (reply->ok()) co_return registered(reply->object);
    reason = reply->message();
  } catch (const request_error& error) {
    reason = error.what();
  }
  registering_ = false;
  spdlog::warn("kubelet: registration_failed node={} why=\"{}\"", config.facts.name, reason);
  report_node_call(health::node_registration_failed, reason);
  context_.retry_later();
}

void node_manager::registered(const object_handle& stored) {
  registering_ = false;
  context_.reset_backoff();
  node_ = stored;
  reported_ = stored->status();
  reported_at_ = {}; // The stored status may be from an earlier process or another host.
  report_node_call(health::node_registration_failed, "");
  labels_written_ = false;
  start_task(renew_lease());
  sync_status();
  on_registered_();
  node_changed();
}

void node_manager::set_pressure(const rules::node_pressure& now) {
  auto& name = context_.config().facts.name;
  for (auto& cause : now.begun_since(host_.pressure)) {
    spdlog::warn("kubelet: eviction_threshold_met node={} why=\"{}\"", name, cause.text());
    if (node_)
      events::record(context_.config().recorder, apiserver::node(name), "kubelet", name, *node_, true,
                     "EvictionThresholdMet", cause.text());
  }
  host_.pressure = now;
  sync_status();
}

void node_manager::on_fitness_changed() {
  const auto& fitness = *context_.ctx->env->fitness();
  const bool hung = fitness.has(impairment::disk_hung), full = fitness.has(impairment::disk_full);
  if (hung == host_.disk_hung && full == host_.disk_full) return;
  host_.disk_hung = hung;
  host_.disk_full = full;
  // An update that has already started may be waiting for the disk.
  if (node_ && context_.api_server) start_task(update_node_status());
}

void node_manager::sync_status() {
  if (node_ && context_.api_server && !status_busy_) start_task(update_node_status());
}

/// Copies the conditions that others have changed into the reported status, so that the kubelet writes them again.
void node_manager::merge_conditions(const api::json::object& status) {
  api::json::array conditions = corev1::node_status(reported_).conditions().document();
  if (conditions.empty()) return;
  for (auto& condition : conditions) {
    const corev1::node_condition ours(condition);
    const auto theirs = api::find_condition(corev1::node_status(status).conditions(), ours.type());
    if (theirs && theirs.status() != ours.status()) condition = theirs.document();
  }
  corev1::node_status_editor(reported_).set_conditions(conditions);
}

task<> node_manager::read_runtime() {
  const auto round = status_round_;
  auto health = co_await check_runtime();
  std::vector<rules::node_image> images;
  try {
    const auto present = co_await context_.cri().list_images();
    images = node_images_of(*present);
  } catch (const request_error& error) {
    health = runtime_down(error.cause());
  }
  if (round != status_round_ || host_.disk_hung) co_return;
  runtime_problem_ = std::move(health.problem);
  images_ = std::move(images);
}

rules::node_health node_manager::current_health() const {
  rules::node_health health;
  health.problem = host_.shutting_down ? "node is shutting down" : runtime_problem_;
  health.memory_pressure = host_.pressure.memory() || !context_.ctx->env->memory()->suspended_types().empty();
  health.disk_pressure = host_.pressure.disk() || host_.disk_hung || host_.disk_full;
  health.pid_pressure = host_.pressure.processes();
  health.network_reason = host_.network_reason;
  health.network_message = host_.network_message;
  return health;
}

task<> node_manager::update_node_status() {
  const auto round = ++status_round_;
  status_busy_ = true;
  if (!labels_written_) co_await write_node_labels();
  const auto& config = context_.config();
  const api::object_key key{"", config.facts.name};
  // A control plane that missed the leases has marked the Node as unreachable, and only its kubelet can undo that.
  apiserver::call cached_read = *apiserver::get(context_.node_user(), nodes, key);
  cached_read.query["resourceVersion"] = "0";
  const auto get_node = share(std::move(cached_read));
  const auto found = co_await try_call(get_node, health::node_unreadable);
  if (round != status_round_) co_return;
  const auto stored = found && found->ok() ? found->object : object_handle();
  if (stored) merge_conditions(stored->status());
  if (stored && stored->revision() > node_->revision()) node_ = stored;
  node_changed();

  // The runtime may wait for a hung disk. That must not make the node unready, because its pods still serve traffic.
  if (!host_.disk_hung) co_await read_runtime();
  if (round != status_round_) co_return;
  const auto now = context_.now();
  auto facts = config.facts;
  facts.devices = host_.devices;
  const auto status = rules::node_status(facts, current_health(), images_, reported_, now);
  const auto every = std::chrono::duration_cast<api::duration>(config.status_report);
  auto written = status;
  if (stored)
    for (const auto& change : rules::extended_resource_changes(stored->status(), status))
      written["allocatable"].as_object().insert(change);
  const bool first_report = reported_at_ == api::time_point{};
  status_busy_ = context_.api_server && (!text::equal_json(written, status) ||
                                         rules::node_status_due(reported_, status, reported_at_, now, every));
  if (!status_busy_ && found && found->code == 404) {
    // The write confirms that the Node is gone, as after a restore. A node that was removed loses its links first.
    status_busy_ = true;
    co_await wait_for(context_.self->core(), removal_time);
    if (round != status_round_) co_return;
  }
  if (!status_busy_) co_return report_node_call(health::node_status_not_written, "");

  // An empty setting removes an old ExternalIP once, and then leaves the type to the cloud controller.
  const bool owns_external_ip = facts.external_ip && (!facts.external_ip->empty() || first_report);
  if (auto addresses = rules::addresses_patch(stored ? corev1::node(*stored).status() : corev1::node_status(), status,
                                              owns_external_ip))
    written["addresses"] = std::move(*addresses);
  else
    written.erase("addresses");
  const auto patch = apiserver::strategic_patch(context_.node_user(), nodes, key, {{"status", written}}, "status");
  const auto reply = co_await try_call(patch, health::node_status_not_written);
  if (round != status_round_) co_return;
  status_busy_ = false;
  // The write fails if the disk also hosts the store's leader, and pods keep arriving until it succeeds.
  if ((host_.disk_hung || host_.disk_full) && (!reply || reply->code >= 500)) context_.retry_later();
  if (reply && reply->ok()) {
    reported_ = status;
    reported_at_ = context_.now();
    if (reply->object && reply->object->revision() > node_->revision()) node_ = reply->object;
    node_changed();
  } else if (reply && reply->code == 404) { // A running kubelet recreates its deleted Node.
    node_ = object_handle();
    has_lease_ = false;
    start_task(register_node());
  }
}

/// Creates the Lease if it is missing, and renews it if it exists.
task<> node_manager::renew_lease() {
  if (std::exchange(lease_busy_, true)) co_return;
  while (node_ && context_.api_server) {
    const bool renewing = has_lease_;
    const auto call = lease_call();
    const auto reply = co_await try_call(call, health::node_lease_not_renewed);
    if (!reply) break;
    if (!renewing) has_lease_ = reply->ok() || reply->code == 409;
    if (renewing && reply->code == 404) has_lease_ = false;
    if (reply->code != (renewing ? 404 : 409)) break;
  }
  lease_busy_ = false;
}

task<bool> node_manager::refresh() {
  const auto call = apiserver::get(context_.node_user(), nodes, {"", context_.config().facts.name});
  const auto reply = co_await try_call(call, health::node_unreadable);
  if (!reply || !reply->ok() || !node_) co_return false;
  node_ = reply->object;
  co_return true;
}

/// Registration sets the Node, and a status update notices its deletion.
void node_manager::on_update(const informer::update& update) {
  if (!node_ || update.restored()) return;
  for (const auto& c : update.changes)
    if (c.after && c.after->uid() == node_->uid() &&
        (c.after->revision() >= node_->revision() || informer::is_reverted(c)))
      node_ = c.after;
  node_changed();
}

} // namespace troupe::actors::kubelet
