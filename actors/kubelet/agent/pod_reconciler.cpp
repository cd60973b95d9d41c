#include "actors/kubelet/agent/pod_reconciler.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/framework/health/problems/orphan_cleanup_failed.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace offline = policies::offline;

void pod_reconciler::pods_changed(const informer::update& all) {
  if (all.type == policies::offline::checkpoints_type) return checkpoints_loaded(all);
  if (all.restored() && listed_) return;
  // The live list is matched with a new inventory, to start the pods that have waited and to find orphans.
  if (context_.ctx->offline->uses_saved_pods.exchange(all.restored()) && context_.adopted)
    context_.adopted = inventory_requested_ = false;
  auto rest = statics_.take_mirrors(all);
  auto& u = rest ? *rest : all;
  if (pods_.finished().forget_changed(u)) has_orphan_files_ = true;
  const auto fresh = pods_.forward_changes(u, [this](const std::string& uid) { return statics_.contains(uid); });
  if (!context_.adopted) {
    informer::apply(desired_, u);
    listed_ = true;
    return start_task(take_inventory());
  }
  for (auto& pod : fresh)
    pods_.add(pod, inventory_);
  pods_.admit_pods();
}

void pod_reconciler::manifests_changed(const pod_list& all, bool complete) {
  const auto unmatched = statics_.set_manifests(all, complete);
  if (!unmatched.empty()) has_orphan_files_ = true;
  remove_orphan_sandboxes(unmatched);
  statics_.sync_all();
  try_adopt();
}

/// The inventory is requested when the pods are known, and matched as soon as it arrives. An exit that is reported
/// between these steps would reach no pod.
task<> pod_reconciler::take_inventory() {
  if (context_.adopted || !listed_ || std::exchange(inventory_requested_, true)) co_return;
  inventory_ = co_await pods_.read_inventory();
  if (inventory_) co_return try_adopt();
  inventory_requested_ = false;
  context_.retry_later();
}

void pod_reconciler::try_adopt() {
  if (context_.adopted || !listed_ || !inventory_ || !statics_.is_loaded() || awaits_checkpoints_) return;
  context_.adopted = true;
  for (auto& c : inventory_->containers)
    if (c.state == runtime::container_state::running) logs_.add(c);
  if (context_.is_offline()) {
    adopt_saved_pods();
  } else {
    for (auto& pod : desired_)
      if (!pods_.find(pod->uid())) pods_.add(pod, inventory_);
    remove_orphan_sandboxes(inventory_->sandboxes);
    has_orphan_files_ = true;
    start_task(remove_orphan_files());
    tell_pods_of_node(context_.config().resource_claims, desired_);
  }
  desired_.clear();
  inventory_ = {};
  pods_.admit_pods();
}

void pod_reconciler::follow_checkpoints() {
  dependencies(context_.self, context_.host_directory).subscribe(roles::checkpoint_store, [this](const auto& provider) {
    offline_state_ = provider;
    awaits_checkpoints_ = static_cast<bool>(provider);
    if (provider) context_.ctx->offline->saves_checkpoints = true;
    try_adopt();
  });
}

/// The kubelet's own checkpoints are newer than those of an `offline_state` actor that has restarted.
void pod_reconciler::checkpoints_loaded(const informer::update& saved) {
  api::object_table own;
  informer::apply(own, saved);
  std::swap(own, pods_.checkpoints());
  for (const auto& checkpoint : own)
    save_checkpoint(checkpoint);
  awaits_checkpoints_ = false;
  try_adopt();
}

void pod_reconciler::save_checkpoint(const object_handle& checkpoint) {
  pods_.checkpoints().put(checkpoint);
  if (offline_state_) actors::notify(offline_state_, write_atom::value, checkpoint);
}

/// Supervises the pods that are running, and starts those that are safe to start. Other pods wait for the live list.
/// Nothing is removed as an orphan, because the saved state may lack the newest pods.
void pod_reconciler::adopt_saved_pods() {
  for (const auto& pod : desired_) {
    auto saved = offline::checkpoint_of(*pod, pods_.checkpoints());
    const auto latest = offline::with_local_status(pod, saved);
    const bool running = std::ranges::any_of(
        inventory_->sandboxes, [&](const auto& sandbox) { return sandbox.ready && sandbox.config.uid == pod->uid(); });
    if (running || offline::may_start_offline(*latest, context_.config().offline_autonomy)) {
      pods_.add(pod, inventory_);
      continue;
    }
    if (offline::may_start_offline(*latest, true))
      spdlog::info("kubelet: pod_not_started_offline node={} pod={} reason=\"it may have been rescheduled; use "
                   "--offline-autonomy to start it anyway\"",
                   context_.config().facts.name, pod->key().text());
    saved.status = offline::local_status(latest->status(), false);
    save_checkpoint(offline::to_object(pod->uid(), saved));
  }
}

bool pod_reconciler::is_orphan(const std::string& uid) {
  if (std::ranges::any_of(statics_.unmatched(), [&](const auto& each) { return each.config.uid == uid; })) return false;
  return context_.adopted && !context_.is_offline() && !pods_.all().contains(uid) && !statics_.contains(uid);
}

void pod_reconciler::remove_orphan_sandboxes(const std::vector<runtime::sandbox_status>& sandboxes) {
  for (const auto& s : sandboxes) {
    if (pods_.all().contains(s.config.uid) || statics_.contains(s.config.uid) || statics_.keep_unmatched(s)) continue;
    spdlog::info("kubelet: orphan_removed node={} pod={}/{} uid={}", context_.config().facts.name, s.config.ns,
                 s.config.name, s.config.uid);
    actors::notify(context_.config().runtime.pods, remove_atom::value, runtime::sandbox_id{s.id});
  }
}

/// Returns the last error. A directory that cannot be removed does not hold up the others.
task<error_or<>> pod_reconciler::remove_orphan_directories(bool logs) {
  const auto& config = context_.config();
  const auto& root = logs ? config.logs_dir : config.pods_dir;
  const volume_plugin_client drivers(context_.self->core(), config.drivers, config.runtime_timeout);
  error_or<> done;
  if (root.empty()) co_return done;
  const auto names = co_await context_.files().list(root);
  for (const auto& name : names) {
    const auto uid = logs ? name.substr(name.rfind('_') + 1) : name;
    if (!is_orphan(uid) || (logs && pods_.finished().contains(uid))) continue;
    const auto path = fmt::format("{}/{}", root, name);
    try {
      if (logs) {
        co_await context_.files().remove_pod("", path);
        continue;
      }
      if (config.drivers) co_await drivers.unpublish(path);
      co_await context_.files().remove_pod(path, "");
    } catch (const request_error& error) {
      done = failure(fmt::format("cannot remove {}", path), error.what());
    }
  }
  co_return done;
}

task<> pod_reconciler::remove_orphan_files() {
  if (!std::exchange(has_orphan_files_, false) || !context_.config().disk) co_return;
  error_or<> done;
  try {
    const auto logs_removed = co_await remove_orphan_directories(true);
    done = co_await remove_orphan_directories(false);
    if (done) done = logs_removed;
  } catch (const request_error& error) {
    done = failure(error.what());
  }
  has_orphan_files_ = !done;
  context_.problems.set(health::orphan_cleanup_failed, context_.node_subject(), done ? "" : done.error().message());
}

} // namespace troupe::actors::kubelet
