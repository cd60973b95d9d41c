#pragma once
#include "tools/chaos/administrator.hpp"

namespace troupe::tools::chaos {

/// Injects the faults that bring back an earlier state: `diskRollback`, `staleClone` and `restore`. It skips a fault
/// from which the cluster does not promise to recover.
///
/// A restore, or the rollback of a sole server, abandons the store's history. The run then checks the old history, and
/// continues with the new one.
class rollback_injector {
public:
  struct history_listener {
    std::function<void(bool is_restore)> ending;   ///< The processes of the old history still run.
    std::function<void(bool is_restore)> replaced; ///< The mirror has the new contents, and no server runs yet.
  };

  rollback_injector(run_context& run, administrator& admin, history_listener listener)
      : run_(run), admin_(admin), listener_(std::move(listener)) {}

  /// Takes the fault's copy or backup, as soon as that is possible.
  void take_copy(const policies::chaos::fault& f);
  /// Goes back to that copy. With `new_address`, the host starts there.
  void roll_back(const policies::chaos::fault& f, const std::optional<std::string>& new_address = {});
  /// Does what the administrator must do for workers that cannot recover by themselves. Call it after the last fault.
  void recover_workers();

private:
  /// The trusted components of each node that has some.
  using server_layout = std::map<std::uint64_t, policies::cluster::component_set>;
  using fault_id = std::tuple<policies::chaos::fault_kind, std::uint64_t, std::uint64_t>;
  struct saved_copy {
    actors::simulation::disk_image image;
    server_layout servers;
    std::uint64_t history = 0;
    bool keeps_kubelet = false; ///< A kubelet would survive the loss of the other servers.
  };
  /// The revision that each worker had saved while it had no link to the clone.
  using seen_revisions = std::map<std::uint64_t, std::int64_t>;

  /// Returns nothing while a node is gaining or losing a trusted component.
  [[nodiscard]] std::optional<server_layout> settled_servers() const;
  [[nodiscard]] bool can_back_up(std::uint64_t node) const;
  [[nodiscard]] bool others_have_all_writes(std::uint64_t node) const;
  [[nodiscard]] bool knows_address(std::uint64_t worker, std::uint64_t server);
  void readdress(std::uint64_t worker, std::uint64_t server);
  void readdress_workers();
  void readdress_deferred_workers();
  void restore(std::uint64_t node, saved_copy copy);
  void roll_back_sole_server(std::uint64_t node, saved_copy copy, const std::optional<std::string>& new_address);
  void begin_history(std::uint64_t server, bool is_restore);
  void watch_clone(seen_revisions unlinked, std::uint64_t until_ms);

  run_context& run_;
  administrator& admin_;
  history_listener listener_;
  std::map<fault_id, saved_copy> copies_;
  policies::chaos::store_history abandoned_; ///< Of shard 0, before the last rollback of a sole server
  std::uint64_t accepted_history_ = 0;       ///< The last one to which the administrator has directed the workers
  std::uint64_t history_ = 0;                ///< Counts the abandoned histories.
  std::uint64_t last_server_ = 0;            ///< The node that began the current history, unless that is the first
};

} // namespace troupe::tools::chaos
