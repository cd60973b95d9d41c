#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/sources.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "policies/api/time.hpp"
#include "policies/kubelet/volumes/claimed_volume.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <map>
#include <string>

namespace troupe::actors::kubelet {

class pod_context;

/// The volumes of one pod that come from a plugin: PVCs, CSI volumes and network file systems.
class pod_claims {
public:
  /// `retry` runs after the backoff of a failed `adopt` or `expand`.
  pod_claims(pod_context& context, std::function<void()> retry) : context_(context), retry_(std::move(retry)) {}

  [[nodiscard]] const policies::node::claimed_places& published() const { return published_; }

  /// Publishes the volumes that are still missing. Throws `volume_error`.
  task<> publish(shared<found_objects> found, bool containers_run = false);
  /// Publishes in the background. After a kubelet restart, plugins must learn about pods that are already running.
  void adopt(const shared<found_objects>& found);
  /// Starts to expand the file systems whose PVC has grown.
  void expand(const shared<found_objects>& found);
  /// Makes the next `publish` check remote volumes again, so that no container touches one whose server is gone.
  void recheck_remote_volumes();
  /// Interrupts a `publish` that the sandbox waits for.
  void abort_publishing() const;
  /// Throws `request_error`.
  task<> unpublish();

private:
  [[nodiscard]] bool all_published() const;
  [[nodiscard]] bool uses_drivers() const;
  [[nodiscard]] shared<volume_use> use_of(policies::node::claimed_volume volume, bool containers_run) const;
  [[nodiscard]] volume_plugin_actor plugin_of(const volume_use& use) const;
  task<> publish_one(shared<volume_use> use);
  void reject_at_attach_limit() const;
  task<> run_adoption(shared<found_objects> found);
  void expand_if_due(policies::node::claimed_volume volume);
  task<> expand_one(shared<volume_use> use);

  pod_context& context_;
  std::function<void()> retry_;
  policies::node::claimed_places published_;
  std::map<std::string, api::time_point> next_expansion_; ///< By volume name. The maximum while one is running.
  api::time_point next_adoption_{};
};

} // namespace troupe::actors::kubelet
