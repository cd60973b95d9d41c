#include "actors/framework/base/send.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/kubelet.hpp"
#include "policies/kubelet/pod/static_pod.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

/// Removes what is left of the pods that were deleted while the kubelet was down.
namespace troupe::actors::kubelet {

namespace {

constexpr health::problem_kind orphan_cleanup_failed{
    "OrphanCleanupFailed", "Check the node's disk, and that the CSI drivers of deleted pods run on it.",
    std::chrono::minutes(5)};

bool is_orphan(const kubelet_state& k, const std::string& uid) {
  if (std::ranges::any_of(k.unmatched_statics, [&](const auto& each) { return each.config.uid == uid; })) return false;
  return k.adopted && !k.ctx->offline->uses_saved_pods && !k.pods.contains(uid) && !k.is_own(uid);
}

/// A manifest that has never been read may define any static pod whose name no other manifest uses.
bool may_have_manifest(const kubelet_state& k, const runtime::sandbox_status& sandbox) {
  const auto& config = sandbox.config;
  const auto source = config.annotations.find(std::string(policies::static_pods::source_annotation));
  if (k.manifests_complete || source == config.annotations.end() || source->second != "file") return false;
  const auto named = k.statics.find({config.ns, config.name});
  return named == k.statics.end() || !named->second.wanted;
}

/// Returns the last error. A directory that cannot be removed does not hold up the others.
task<std::string> remove_orphan_directories(kubelet_state& k, bool logs) {
  const auto& config = k.ctx->config;
  const auto& root = logs ? config.logs_dir : config.pods_dir;
  const std::string none;
  std::string failure;
  if (root.empty()) co_return failure;
  const auto names = co_await k.self->request(config.disk, config.runtime_timeout, list_atom::value, root);
  for (const auto& name : names) {
    const auto uid = logs ? name.substr(name.rfind('_') + 1) : name;
    if (!is_orphan(k, uid) || (logs && k.finished.contains(uid))) continue;
    const auto path = fmt::format("{}/{}", root, name);
    try {
      if (logs) {
        co_await k.self->request(config.disk, config.runtime_timeout, remove_atom::value, none, path);
        continue;
      }
      if (config.drivers) co_await k.self->request(config.drivers, config.runtime_timeout, unpublish_atom::value, path);
      co_await k.self->request(config.disk, config.runtime_timeout, remove_atom::value, path, none);
    } catch (const request_error& error) {
      failure = fmt::format("cannot remove {}: {}", path, error.what());
    }
  }
  co_return failure;
}

} // namespace

bool kubelet_state::is_unmatched_static(const api::object_key& key) const {
  return std::ranges::any_of(unmatched_statics,
                             [&](const auto& s) { return s.config.ns == key.ns && s.config.name == key.name; });
}

void kubelet_state::remove_orphan_sandboxes(const std::vector<runtime::sandbox_status>& sandboxes) {
  for (const auto& s : sandboxes) {
    if (pods.contains(s.config.uid) || is_own(s.config.uid)) continue;
    if (may_have_manifest(*this, s)) {
      ctx->users->keep(s.config.uid, s.config.first_user);
      unmatched_statics.push_back(s);
      continue;
    }
    spdlog::info("kubelet: orphan_removed node={} pod={}/{} uid={}", ctx->config.facts.name, s.config.ns, s.config.name,
                 s.config.uid);
    actors::notify(ctx->config.runtime.pods, remove_atom::value, runtime::sandbox_id{s.id});
  }
}

void kubelet_state::remove_orphans() {
  remove_orphan_sandboxes(inventory->sandboxes);
  if (ctx->config.disk) start_task(remove_orphan_files());
}

task<> kubelet_state::remove_orphan_files() {
  has_orphan_files = false;
  std::string failure;
  try {
    const auto log_failure = co_await remove_orphan_directories(*this, true);
    failure = co_await remove_orphan_directories(*this, false);
    if (failure.empty()) failure = log_failure;
  } catch (const request_error& error) {
    failure = error.what();
  }
  has_orphan_files = !failure.empty();
  orphan_cleanup_failed.set(problems, node_subject(), failure);
}

} // namespace troupe::actors::kubelet
