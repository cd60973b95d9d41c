#pragma once
#include "actors/capacity/disk_monitor.hpp"
#include "actors/capacity/monitor.hpp"
#include "actors/cluster/lifecycle/start.hpp"
#include "actors/diagnostics/simulation/network.hpp"
#include "actors/diagnostics/simulation/store_disks.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "net/certificates/files.hpp"
#include "policies/diagnostics/chaos/chance.hpp"
#include <functional>
#include <map>

namespace troupe::actors::simulation {

enum class file_fault : std::uint8_t { deleted, emptied, truncated, corrupted, outdated };

/// The small files of a simulated machine. A directory exists while it has a file.
class memory_disk final : public net::certificates::disk {
public:
  bool exists(const path& file) override;
  error_or<std::string> load(const path& file) override;
  std::optional<std::int64_t> stamp(const path& file) override;
  error_or<std::vector<std::string>> list(const path& directory) override;
  error_or<> save_private(const path& file, std::string_view content) override;
  error_or<> save_public(const path& file, std::string_view content) override { return save_private(file, content); }
  error_or<> remove(const path& file) override;
  error_or<> create_directory(const path&) override { return {}; }

  /// Syncs `count` more changes. The next one calls `failed` and is lost, as are all others until `restore_power`.
  void fail_power_after(std::uint64_t count, std::function<void()> failed);
  /// Also cancels a power failure that has not happened yet.
  void restore_power() {
    changes_left_.reset();
    power_failed_ = nullptr;
  }
  [[nodiscard]] bool has_power() const { return !changes_left_ || power_failed_; }

  /// The file must exist. `outdated` puts back its previous content, if it had any.
  void damage(const path& file, file_fault kind, policies::chaos::chance& random);

private:
  struct entry {
    std::string content, previous;
    std::int64_t stamp = 0;
  };
  error_or<> begin_change(const path& file);

  std::map<std::string, entry> files_;
  std::int64_t changes_ = 0;
  std::optional<std::uint64_t> changes_left_;
  std::function<void()> power_failed_;
};

/// The true time at which every simulation begins.
inline constexpr api::time_point begin_of_time =
    std::chrono::sys_days(std::chrono::year(2026) / 2 / 1) + std::chrono::minutes(10);

/// The defaults describe a healthy machine.
struct machine_limits {
  network::moment sync_time{0}; ///< Of each write to the store's log
  bool is_disk_hung = false, is_disk_full = false;
  std::uint64_t free_memory = 0; ///< The bytes that the process leaves free, or 0 for plenty
};

/// The part of a simulated node that outlives its processes.
struct machine {
  std::uint64_t id = 0; ///< Machine 1 creates the cluster. The others join in order, and so get this as their node ID.
  cluster::cluster_config flags{};
  cluster::cluster_config config{}; ///< Of the last start of the components, or else the flags
  bool is_member = false;           ///< It has created or joined the cluster.
  memory_disk files{};
  std::unique_ptr<store_disks> store_files{};
  bool skips_syncs = false;
  network::moment skew{0}; ///< The error of the wall clock
  kubelet::volume_names volumes = std::make_shared<std::set<std::string>>();
  std::shared_ptr<kubelet::memory_state_disk> offline_state = std::make_shared<kubelet::memory_state_disk>();
  machine_limits limits{};
  bool has_previous_release = false; ///< Changes only while no process runs
};

/// A copy of everything that a machine has saved, as a hypervisor takes it of a running VM.
struct disk_image {
  cluster::cluster_config config;
  memory_disk files;
  std::unique_ptr<store_disks> store_files;
  std::set<std::string> volumes;
  std::string offline_state;
};

/// The machine must outlive these probes.
[[nodiscard]] std::shared_ptr<capacity::capacity_probe> capacity_probe_of(const machine& hardware);
[[nodiscard]] capacity::disk_probe disk_probe_of(const machine& hardware);

/// Returns the machine as the lifecycle of one process sees it. `uptime` returns the virtual time.
[[nodiscard]] std::unique_ptr<cluster::node_host> node_host_of(machine& hardware, network& wires, process_ptr port,
                                                               const std::function<network::moment()>& uptime);

/// Does what `troupe up` or `troupe node --join TOKEN` does before the components start.
task<cluster::prepared_node> boot(cluster::node_context context, machine& hardware, std::string token);

} // namespace troupe::actors::simulation
