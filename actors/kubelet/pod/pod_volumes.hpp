#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/disk.hpp"
#include "actors/kubelet/pod/start_failure.hpp"
#include "actors/kubelet/sources.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <map>
#include <string>

namespace troupe::actors::kubelet {

struct pod_state;

/// Mounts the volumes of one pod, and keeps projected files and service account tokens up to date.
class pod_volumes {
public:
  explicit pod_volumes(pod_state& owner) : owner_(owner) {}

  [[nodiscard]] bool mounted() const { return mounted_; }
  /// For a pod whose sandbox was started by an earlier kubelet.
  void assume_mounted() { mounted_ = true; }

  /// Runs before each sandbox. Throws `sandbox_failure`.
  task<> mount();
  /// Rewrites the files in the background.
  void refresh();

private:
  struct token {
    std::string value;
    api::time_point refresh_at;
  };

  task<> run_refresh();
  task<> update();
  task<> publish_claims(shared<found_objects> found);
  task<> fetch_token(policies::node::token_need need);
  [[nodiscard]] pod_order files_to_write(const shared<found_objects>& found) const;
  void schedule_token_refresh() const;
  [[nodiscard]] sandbox_failure back_off(const std::string& message);

  pod_state& owner_;
  std::map<policies::node::token_need, token> tokens_;
  api::duration backoff_{};
  bool mounted_ = false;
  bool refreshing_ = false;
  bool refresh_again_ = false; ///< An object changed after the current update had read it.
};

} // namespace troupe::actors::kubelet
