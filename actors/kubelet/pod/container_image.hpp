#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/images/registry_access.hpp"
#include "actors/kubelet/sources.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <map>
#include <string>

namespace troupe::actors::kubelet {

class pod_context;

struct pull_token {
  std::string token{}, account_uid{};
  api::time_point refresh{};
};
/// One pod's tokens for credential providers, by audience.
using pull_tokens = std::map<std::string, pull_token>;

/// Gets a pod's ServiceAccount and tokens for the credential providers of one image. If an API request fails, the pull
/// continues without those providers.
class pull_identity {
public:
  pull_identity(pod_context& context, pull_tokens& tokens) : context_(context), tokens_(tokens) {}

  /// Reads the ServiceAccount if a provider needs it. Throws `request_error` if the puller does not respond.
  task<> read_account(std::string image);
  task<> fetch_tokens();
  /// Call this after a failed pull, because the tokens may have caused it.
  void discard_tokens() const { tokens_.clear(); }

  [[nodiscard]] bool is_needed() const { return !account_.name.empty(); }
  [[nodiscard]] bool is_api_unavailable() const { return is_api_unavailable_; }
  [[nodiscard]] shared<pull_order> added_to(pull_order order) const;
  /// Says why providers were skipped, as a suffix for the error of a failed pull.
  [[nodiscard]] const std::string& skip_reasons() const { return skip_reasons_; }

private:
  /// Returns an empty string after reporting a failure.
  task<std::string> fetch_token(std::string audience);
  void report(const std::string& message);

  pod_context& context_;
  pull_tokens& tokens_;
  shared<token_providers> providers_;
  api::object_ptr service_account_;
  policies::oci::pull_account account_;
  std::string skip_reasons_;
  bool is_api_unavailable_ = false;
};

class pod_context;

/// Pulls the images of one pod's containers.
class pod_images {
public:
  explicit pod_images(pod_context& context) : context_(context) {}

  /// Makes sure that the node has the image of a container and those that it mounts, and returns the former. `sources`
  /// holds the pull secrets. Throws `container_failure`.
  task<runtime::image_info> ensure(std::string container, shared<found_objects> sources);
  /// Changes the waiting reason ErrImagePull to ImagePullBackOff once users have had time to see it.
  void show_pull_backoffs();
  /// Stops waiting for the pulls that a deletion, a failure or a change of the pod has made unnecessary.
  void cancel_unneeded_pulls() const;

private:
  pod_context& context_;
  std::map<std::string, std::string> failed_images_;  ///< The last image whose pull failed, by container.
  std::map<std::string, std::string> awaited_images_; ///< By container, until `ensure` succeeds
  pull_tokens tokens_;
};

} // namespace troupe::actors::kubelet
