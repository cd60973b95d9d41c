#include "actors/kubelet/pod/pod_claims.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_sources.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/framework/health/problems/volume_not_adopted.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include "policies/kubelet/volumes/node_drivers.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
constexpr std::chrono::seconds plugin_backoff{10};
/// The volumes of pods that have just stopped may still be detaching, which makes room on the node.
constexpr std::chrono::minutes attach_limit_grace{2};
} // namespace

bool pod_claims::all_published() const {
  if (!context_.config().directories) return true;
  const auto pod = context_.pod_with_used_volumes();
  return std::ranges::all_of(corev1::pod(*pod).spec().volumes(), [&](corev1::volume volume) {
    return !node::needs_plugin(*context_.pod, volume) || published_.contains(volume.name());
  });
}

bool pod_claims::uses_drivers() const { return context_.config().drivers && node::needs_plugins(*context_.pod); }

shared<volume_use> pod_claims::use_of(node::claimed_volume volume, bool containers_run) const {
  const auto& pod = context_.pod;
  volume_use use{std::move(volume), pod.pointer(), context_.directory(), node::volume_group(*pod).value_or(-1)};
  use.change = node::group_change_of(*pod, use.what);
  // Running containers may have changed the modes of their files on purpose.
  if (containers_run && !policies::volumes::has_driver(*use.what.volume)) use.change = node::group_change::none;
  return share(std::move(use));
}

volume_plugin_actor pod_claims::plugin_of(const volume_use& use) const {
  const auto& config = context_.config();
  const auto& volume = *use.what.volume;
  if (config.drivers && (policies::volumes::has_driver(volume) || policies::volumes::is_mounted_by_host(volume)))
    return config.drivers;
  return config.directories;
}

task<> pod_claims::publish(shared<found_objects> found, bool containers_run) {
  // This repeats if another container has called `recheck_remote_volumes` in the meantime.
  while (!all_published()) {
    auto volumes = node::claimed_volumes(*context_.pod_with_used_volumes(), source_of(found));
    if (!volumes) throw volume_error(volumes.error().message());
    std::vector<shared<volume_use>> missing;
    for (auto& volume : *volumes)
      if (!published_.contains(volume.name)) missing.push_back(use_of(std::move(volume), containers_run));
    if (missing.empty()) break;
    for (; !missing.empty(); missing.pop_back())
      co_await publish_one(missing.back());
  }
}

task<> pod_claims::publish_one(shared<volume_use> use) {
  const auto& volume = *use->what.volume;
  const auto plugin = context_.volume_plugin(plugin_of(*use));
  const bool block = policies::volumes::is_block(volume);
  const bool remote = policies::volumes::is_remote(volume);
  std::string path;
  try {
    co_await plugin.prepare(use);
    path = co_await plugin.publish(use);
  } catch (const request_error& error) {
    if (code_of(error.cause()) == errc::attach_limit) reject_at_attach_limit();
    const char* step = block ? "MapVolume.SetUpDevice" : "MountVolume.SetUp";
    throw volume_error(fmt::format("{} failed for volume \"{}\" : {}", step, volume.name(), user_text(error.cause())),
                       block);
  }
  published_[use->what.name] = {path, use->what.read_only, block, remote};
  const std::string claim(corev1::persistent_volume(volume).spec().claim_ref().name());
  if (!block && !remote)
    actors::notify(context_.ctx->meter, add_volume_atom::value, std::string(context_.pod->uid()), use->what.name, claim,
                   path);
  if (uses_drivers()) expand_if_due(use->what);
}

/// The pod's controller then replaces it, and the scheduler knows the node's lower limit by now.
void pod_claims::reject_at_attach_limit() const {
  auto& record = context_.record;
  if (!record.sandbox_busy || !record.reason.empty()) return;
  if (context_.steady_now() - context_.seen_since < attach_limit_grace) return;
  record.reason = "VolumeAttachmentLimitExceeded";
  record.message = fmt::format("Pod was rejected: {}", policies::volumes::attach_limit_error);
  context_.event(true, record.reason, record.message);
}

void pod_claims::adopt(const shared<found_objects>& found) {
  if (all_published() && next_adoption_ != api::time_point{})
    health::reporter(*context_.self).set(health::volume_not_adopted, context_.subject(), "");
  if (all_published() || next_adoption_ > context_.steady_now()) return;
  next_adoption_ = context_.steady_now() + plugin_backoff;
  start_task(run_adoption(found));
}

task<> pod_claims::run_adoption(shared<found_objects> found) {
  try {
    co_await publish(found, true);
    health::reporter(*context_.self).set(health::volume_not_adopted, context_.subject(), "");
  } catch (const volume_error& error) {
    health::reporter(*context_.self).set(health::volume_not_adopted, context_.subject(), error.what());
    next_adoption_ = context_.steady_now() + plugin_backoff;
    context_.self->after("retry_volume_plugin", plugin_backoff, retry_);
  }
}

void pod_claims::expand(const shared<found_objects>& found) {
  if (!uses_drivers()) return;
  auto volumes = node::claimed_volumes(*context_.pod_with_used_volumes(), source_of(found));
  if (!volumes) return;
  for (auto& volume : *volumes)
    if (published_.contains(volume.name)) expand_if_due(std::move(volume));
}

void pod_claims::expand_if_due(node::claimed_volume volume) {
  if (!node::waits_for_growth(volume) || next_expansion_[volume.name] > context_.steady_now()) return;
  next_expansion_[volume.name] = api::time_point::max();
  start_task(expand_one(use_of(std::move(volume), false)));
}

task<> pod_claims::expand_one(shared<volume_use> use) {
  const auto& config = context_.config();
  const auto name = use->what.volume->name();
  try {
    co_await context_.volume_plugin(config.drivers).expand(use);
    next_expansion_.erase(use->what.name);
    context_.event(false, "FileSystemResizeSuccessful",
                   fmt::format("MountVolume.NodeExpandVolume succeeded for volume \"{}\" {}", name, config.facts.name));
  } catch (const request_error& error) {
    context_.event(true, "VolumeResizeFailed",
                   fmt::format("NodeExpandVolume failed for volume \"{}\" : {}", name, user_text(error.cause())));
    // The failure is written to the PVC, and that change must not start the next attempt at once.
    next_expansion_[use->what.name] = context_.steady_now() + plugin_backoff;
    context_.self->after("retry_volume_plugin", plugin_backoff, retry_);
  }
}

void pod_claims::recheck_remote_volumes() {
  std::erase_if(published_, [](const auto& each) { return each.second.remote; });
}

void pod_claims::abort_publishing() const {
  if (!context_.record.sandbox_busy || !uses_drivers()) return;
  actors::notify(context_.config().drivers, unpublish_atom::value, context_.directory());
  context_.wake_in(std::chrono::seconds(1));
}

task<> pod_claims::unpublish() {
  if (!uses_drivers()) co_return;
  // The request names the pod's directory, because only the plugin knows what an earlier kubelet has published.
  const auto& config = context_.config();
  co_await context_.volume_plugin(config.drivers).unpublish(context_.directory());
  for (const auto& each : published_)
    actors::notify(context_.ctx->meter, remove_volume_atom::value, std::string(context_.pod->uid()), each.first);
}

} // namespace troupe::actors::kubelet
