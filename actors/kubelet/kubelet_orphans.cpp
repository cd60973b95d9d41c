#include "actors/framework/base/send.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/kubelet.hpp"
#include <spdlog/spdlog.h>

/// Removes what is left of the pods that were deleted while the kubelet was down.
namespace troupe::actors::kubelet {

namespace {

constexpr health::problem_kind orphan_cleanup_failed{
    "OrphanCleanupFailed", "Check the node's disk, and that the CSI drivers of deleted pods run on it.",
    std::chrono::minutes(5)};

bool is_orphan(const kubelet_state& k, const std::string& uid) {
  return k.adopted && !k.ctx->offline->uses_saved_pods && !k.pods.contains(uid) && !k.is_own(uid);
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
    if (!is_orphan(k, logs ? name.substr(name.rfind('_') + 1) : name)) continue;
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

void kubelet_state::remove_orphans() {
  for (const auto& s : inventory->sandboxes) {
    if (!is_orphan(*this, s.config.uid)) continue;
    spdlog::info("kubelet: orphan_removed node={} pod={}/{} uid={}", ctx->config.facts.name, s.config.ns, s.config.name,
                 s.config.uid);
    actors::notify(ctx->config.runtime.pods, remove_atom::value, runtime::sandbox_id{s.id});
  }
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
