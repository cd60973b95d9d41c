#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/pod/pod_certificates.hpp"
#include "actors/kubelet/pod/pod_claims.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_sources.hpp"
#include "actors/kubelet/sources.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <map>
#include <optional>
#include <string>

/// Unlike in Kubernetes, fsGroup is applied to a `local` volume for each pod, and a missing subPath is created even if
/// that volume is read-only. A file that is mounted over a file of a ConfigMap or Secret volume stays mounted during
/// updates, so other containers do not see the covered file change atomically.
namespace troupe::actors::kubelet {

/// Mounts the volumes of one pod, and keeps projected files and service account tokens up to date.
class pod_volumes {
public:
  pod_volumes(pod_context& context, pod_sources& sources, pod_claims& claims)
      : context_(context), sources_(sources), claims_(claims) {}

  [[nodiscard]] bool mounted() const { return mounted_; }
  /// For a pod whose sandbox was started by an earlier kubelet.
  void assume_mounted() { mounted_ = true; }
  void set_trust_bundles(const std::optional<api::object_table>& all);

  /// Warns if the pod mounts /var/lib/kubelet, and the node does not use that directory.
  void check_kubelet_directory() const;
  /// Runs before each sandbox. Throws `sandbox_failure`.
  task<> mount();
  /// Rewrites the files in the background.
  void refresh();
  /// Replaces all tokens, because the key that signed them may be dropped.
  void renew_tokens();
  /// Interrupts the first `mount`, so that a deleted pod does not wait for its volumes.
  void abort_mount() const {
    if (!mounted_) claims_.abort_publishing();
  }
  /// Frees the memory, disk space and attachments of a pod that has finished. Its logs remain.
  void release();
  /// Throws `request_error`.
  task<> unpublish() { return claims_.unpublish(); }

private:
  struct token {
    std::string value;
    api::time_point issued_at, refresh_at;
    /// A token from the future is not valid either.
    [[nodiscard]] bool is_due(api::time_point now) const { return now < issued_at || now >= refresh_at; }
  };

  task<> run_refresh();
  task<> run_release();
  task<> update();
  /// Adds the volumes whose content is not available to `errors`.
  task<> write_files(shared<found_objects> found, std::vector<volume_error>& errors);
  task<> publish_claims(shared<found_objects> found);
  void require_trust_bundles();
  task<> fetch_token(policies::node::token_need need);
  /// Returns false if the checkpoint has no such token.
  bool use_saved_token(const policies::node::token_need& need);
  /// Leaves out the volumes whose content is not available, and adds the reasons to `errors`.
  [[nodiscard]] pod_order files_to_write(const shared<found_objects>& found, std::vector<volume_error>& errors) const;
  void schedule_token_check();
  void on_token_timer();
  [[nodiscard]] api::duration next_backoff() { return std::chrono::duration_cast<api::duration>(backoff_.next()); }

  pod_context& context_;
  pod_sources& sources_;
  pod_claims& claims_;
  pod_certificates certificates_{context_};
  std::map<policies::node::token_need, token> tokens_;
  std::optional<api::object_table> trust_bundles_; ///< Empty until they are listed, or if the pod mounts none
  actor_timer token_timer_{context_.self->core(), "check_tokens", [this] { on_token_timer(); }};
  policies::queueing::backoff backoff_{std::chrono::milliseconds(500), std::chrono::seconds(122)};
  api::time_point next_release_{}; ///< The maximum during a release and after a successful one.
  std::uint32_t key_changes_ = 0;
  bool finished_ = false;
  bool mounted_ = false;
  bool refreshing_ = false;
  bool refresh_again_ = false; ///< An object changed after the current update had read it.
};

} // namespace troupe::actors::kubelet
