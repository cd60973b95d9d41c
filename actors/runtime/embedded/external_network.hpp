#pragma once
#include "actors/runtime/backend.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "net/cni/network.hpp"
#include "policies/text/error.hpp"
#include <map>

namespace troupe::actors::runtime {

/// Attaches pods to the network in the CNI configuration directory. All calls block.
///
/// Each attachment is saved in the data directory before ADD and deleted after DEL. DEL therefore gets the
/// configuration of its ADD, even after a crash, a reboot or a change of the directory.
class external_network {
public:
  explicit external_network(const embedded_config& config);

  /// Returns why pods cannot be attached, or an empty string.
  [[nodiscard]] std::string problem() const;
  /// Returns the pod's addresses. Call `detach` after a failure too.
  [[nodiscard]] error_or<std::vector<std::string>> attach(const sandbox_record& sandbox,
                                                          const std::string& netns) const;
  /// As above, with the given plugins.
  [[nodiscard]] error_or<net::cni::result> attach(const sandbox_record& sandbox, const std::string& netns,
                                                  net::cni::plugin_chain chain) const;
  /// Deletes the record of an attachment without DEL.
  [[nodiscard]] error_or<> forget(const std::string& id) const;
  /// Succeeds if the sandbox is not attached. `netns` is empty if the namespace is gone.
  [[nodiscard]] error_or<> detach(const std::string& id, const std::string& netns) const;
  /// Detaches sandboxes that no longer exist, because the host rebooted or DEL failed. Returns the errors. Only one
  /// thread may call this. With `last_attempt`, a failed DEL after an unfinished ADD is only logged and not retried.
  [[nodiscard]] std::vector<std::string> detach_orphans(bool last_attempt = false);

private:
  [[nodiscard]] error_or<net::cni::plugin_chain> load() const;

  std::string conf_dir_, bin_path_;
  layout where_;
  std::map<std::string, int> failures_; ///< of DEL, for orphans whose ADD did not finish
};

} // namespace troupe::actors::runtime
