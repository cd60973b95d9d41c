#pragma once
#include "net/firewall/edits.hpp"
#include "net/nftables/table_watch.hpp"
#include "policies/text/error.hpp"

/// Makes the host's filters and the cluster work together, in the network namespace of the calling thread.
namespace troupe::net::firewall {

struct report {
  bool changed = false;
  std::vector<std::string> blocked{};     ///< Each names a chain that drops pod traffic, and the command that helps.
  std::vector<std::string> not_applied{}; ///< Each names a rule for outgoing traffic that does not apply to pods.
};

class reconciler {
public:
  explicit reconciler(edit_scope scope) : scope_(scope) {}

  /// Applies the host's outgoing restrictions to pods, and then opens the filters in its scope. It reads the
  /// nftables rules again only after they have changed. Blocks.
  [[nodiscard]] error_or<report> run(std::string_view instance, const cluster_traffic& traffic);

private:
  struct inputs {
    std::uint32_t generation = 0;
    std::size_t legacy_hash = 0;
    cluster_traffic traffic;
    bool operator==(const inputs&) const = default;
  };
  void restrict_pods(std::string_view instance, const std::vector<filter>& filters, const cluster_traffic& traffic,
                     report& out);

  edit_scope scope_;
  std::optional<inputs> checked_; ///< `last_` is the result for these.
  report last_;
  std::chrono::steady_clock::time_point expires_; ///< Of `last_`
  nftables::transaction egress_;                  ///< The content of the table, as last written
  std::optional<nftables::table_watch> egress_watch_;
};

/// Removes everything that `reconciler` has added. Only the CIDRs and the bridge of `traffic` matter. Blocks.
[[nodiscard]] error_or<> withdraw(std::string_view instance, const cluster_traffic& traffic);

} // namespace troupe::net::firewall
