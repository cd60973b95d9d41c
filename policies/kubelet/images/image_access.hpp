#pragma once
#include "policies/api/views/core_v1.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::node {

/// A user of a registry, and the Secret that knows the password.
struct pull_login {
  std::string user, password;
  std::string ns, name, uid; ///< of the Secret; empty: the node itself knows it
  std::string hash;          ///< of user and password; for who keeps a record
};

/// Identifies a ServiceAccount in `image_access`, by a name that no Secret can have. It has no user or password.
[[nodiscard]] pull_login account_login(const std::string& ns, const std::string& name, const std::string& uid);

/// Names in the pod's imagePullSecrets, to which admission has added those of its service account.
[[nodiscard]] std::vector<std::string> pull_secret_names(corev1::pod pod);

/// Users that Secrets of the types kubernetes.io/dockerconfigjson and dockercfg have for the registry of an image, the
/// most exact ones first.
[[nodiscard]] std::vector<pull_login> pull_logins(const std::vector<const api::object*>& secrets,
                                                  std::string_view image);

/// With which rights images have come to a node, so that a pod without them does not get an image only because another
/// pod has pulled it (the kubelet's `KubeletEnsureSecretPulledImages`). Images that nobody has pulled for a pod, as
/// those loaded from files, are for everybody.
class image_access {
public:
  /// The result is `incomplete` if the text is damaged or empty.
  [[nodiscard]] static image_access parse(std::string_view json);
  [[nodiscard]] std::string text() const;
  /// Records were lost, so an image without a record may be private, and no pod may use it without a pull.
  [[nodiscard]] bool incomplete() const noexcept { return incomplete_; }

  /// Whether a pod with these logins may use the image of that id without asking its registry again. `named`: the image
  /// has the name that the pod calls it by; one that nobody has pulled by this name has it from a file.
  [[nodiscard]] bool may_use(std::string_view image, const std::string& id, bool named,
                             const std::vector<pull_login>& logins) const;

  /// To be kept before a pull with credentials begins: who finds the image after a crash must know that it had some.
  void begun(std::string_view image);
  void failed(std::string_view image);
  /// `by`: what the registry wanted to know; nothing: everybody gets the image.
  void pulled(std::string_view image, const std::string& id, const std::optional<pull_login>& by);

  /// Forgets images that are not there any more. Those pulled after `mark()` was asked for stay: the list may be older.
  [[nodiscard]] std::uint64_t mark() const noexcept { return changes_; }
  bool keep_only(const std::set<std::string>& ids, std::uint64_t mark);

private:
  struct proof {
    std::string ns, name, uid, hash;
    friend auto operator<=>(const proof&, const proof&) = default;
  };
  struct permissions {
    bool everybody = false;
    std::set<proof> secrets;
  };
  struct image_record {
    std::map<std::string, permissions, std::less<>> names; ///< by the image's name without tag
    std::uint64_t changed = 0;
  };
  std::map<std::string, image_record> images_;   ///< by id
  std::map<std::string, int, std::less<>> open_; ///< pulls that have begun, by the image's full name
  std::uint64_t changes_ = 0;
  bool incomplete_ = false;
};

} // namespace troupe::policies::node
