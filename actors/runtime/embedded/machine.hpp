#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/embedded/external_network.hpp"
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/embedded/pod_network.hpp"
#include "actors/runtime/embedded/published_network.hpp"
#include "actors/runtime/embedded/pump.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "actors/runtime/network_monitor.hpp"
#include "net/cni/plugin.hpp"
#include "net/owned/process.hpp"
#include "policies/runtime/interface/handler.hpp"
#include "policies/runtime/spec.hpp"
#include <map>
#include <memory>
#include <mutex>

namespace troupe::actors::runtime {

/// The real machine: namespaces, overlay mounts, CNI plugins, runc under conmon.
class machine final : public backend, public std::enable_shared_from_this<machine> {
public:
  machine(embedded_config config, environment_ptr env, std::shared_ptr<io_thread> io);

  recovered recover() override;
  std::vector<condition> conditions() override;
  outcome update_qos(const policies::oci::limits_by_cgroup& pods) override;
  outcome set_pod_cidr(const std::string& cidr) override;
  result<sandbox_record> make_sandbox(sandbox_record wanted) override;
  outcome keep_ports(const sandbox_record& s) override;
  outcome stop_sandbox(const sandbox_record& s) override;
  outcome remove_sandbox(const sandbox_record& s) override;
  bool sandbox_lives(const sandbox_record& s) override;
  outcome resize(const sandbox_record& s, const policies::oci::resources& before,
                 const std::vector<container_record>& containers) override;
  result<container_record> make_container(const sandbox_record& s, container_record wanted) override;
  result<container_record> start_container(const container_record& c) override;
  outcome signal(const container_record& c, int number) override;
  container_record collect(const container_record& c) override;
  outcome remove_container(const container_record& c) override;
  outcome rotate_log(const container_record& c, std::uint32_t keep) override;
  std::vector<container_usage> stats(const std::vector<sandbox_record>& sandboxes,
                                     const std::vector<container_record>& containers, detail wanted) override;
  void exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
            std::function<void(exec_result)> done) override;
  void watch(std::function<void(std::string)> ended) override;

  /// Starts to check the external network and to release its leftover attachments, if there are any. Call it after
  /// `recover`.
  void monitor_network();

  [[nodiscard]] const layout& where() const noexcept { return where_; }
  [[nodiscard]] io_thread& io() noexcept { return *io_; }
  /// Writes the process description of a command for runc; its path.
  [[nodiscard]] result<std::string> process_file(const std::string& container, const std::vector<std::string>& command,
                                                 bool tty);
  /// The command that runs it there.
  [[nodiscard]] std::vector<std::string> exec_arguments(const std::string& container, const std::string& process,
                                                        bool tty) const;
  [[nodiscard]] std::string network_namespace(const std::string& sandbox) const;
  /// Opens exec and attach, on the io thread.
  [[nodiscard]] std::shared_ptr<pump> open_command(const session_request& r, caf::actor_addr session);

  /// For the end of the host: signals all containers and waits for their ends, or kills them.
  void end_everything();
  /// For purge: all of these at once, whatever their state.
  [[nodiscard]] std::vector<std::string> purge_everything(bool images);

private:
  // machine_sandbox.cpp
  result<std::string> installed_program(const std::string& handler) const;
  outcome attach(sandbox_record& s);
  result<net::cni::result> attach_to_bridge(const sandbox_record& s);
  outcome detach(const sandbox_record& s);
  outcome start_pause(sandbox_record& s);
  outcome write_sandbox_files(const sandbox_record& s);
  outcome mount_shm(const sandbox_record& s);
  outcome save(const sandbox_record& s) const { return write_state(where_.sandbox(s.status.id), s); }
  // machine_container.cpp
  outcome mount_root(const sandbox_record& s, const container_record& c, const stored_image& image);
  result<policies::oci::spec_input> spec_input(const sandbox_record& s, const container_record& c,
                                               const stored_image& image) const;
  outcome save(const container_record& c) const { return write_state(where_.container(c.status.id), c); }
  /// Mounts the container's image volumes, and sets their host paths.
  outcome mount_image_volumes(container_record& c);
  /// The OCI runtime that runs this container.
  [[nodiscard]] std::string program_of(const std::string& container) const;
  // machine_run.cpp
  void release(const container_record& c);
  std::string pid_namespace(const sandbox_record& s, const container_record& c) const;
  // machine_recover.cpp
  std::optional<sandbox_record> recover_sandbox(const std::string& id, bool rebooted);
  std::optional<container_record> recover_container(const std::string& id, const recovered& found, bool rebooted);
  void resume_container(const container_record& c);
  void discard_sandbox(const std::string& id);
  void discard_container(const std::string& id);
  void remove_stray_cgroups(const recovered& found);
  void remove_stray_files(const recovered& found);
  void kill_stray_pauses(const recovered& found) const;
  // machine.cpp
  result<published_network::extension> publish_network();
  [[nodiscard]] owned_cgroup own(const std::string& cgroup) const { return {config_.instance, cgroup}; }
  /// Reports the id of a container or sandbox when that process ends; nothing for pid 0.
  void watch_process(const std::string& id, std::uint32_t pid);
  [[nodiscard]] std::int64_t now_us() const { return env_->now().time_since_epoch().count(); }

  embedded_config config_;
  environment_ptr env_;
  std::shared_ptr<io_thread> io_;
  layout where_;
  cgroups cgroups_;
  image_store images_;
  net::cni::plugins plugins_;
  policies::oci::machine_limits limits_;
  std::function<void(std::string)> ended_; ///< set once by `watch`, before anything is started
  std::vector<std::pair<std::string, std::uint32_t>> adopted_; ///< processes of what `recover` found, by id
  pod_network network_;
  std::mutex ports_mutex_; ///< guards what follows
  std::map<std::string, std::uint32_t> ports_seen_; ///< by sandbox: packet filter that had its host ports
  external_network external_;
  published_network published_{config_};
  std::once_flag monitor_started_;
  std::optional<network_monitor> monitor_; ///< uses `external_`, so it is destroyed first
};

/// How long to wait for processes to exit after SIGKILL.
inline constexpr std::chrono::seconds kill_timeout{5};

/// What this process may give to containers: its capability bounds and lowest OOM score.
[[nodiscard]] policies::oci::machine_limits machine_limits();

/// Start time of a process in clock ticks since boot; 0 if it does not exist.
[[nodiscard]] std::uint64_t start_ticks(std::uint32_t pid);
/// True if the process is the one that had that start time and still runs.
[[nodiscard]] bool is_running(std::uint32_t pid, std::uint64_t ticks);
/// The process with that PID and start time, if it still runs.
[[nodiscard]] std::optional<net::owned::process> running_process(std::uint32_t pid, std::uint64_t ticks);
/// Signals it if it still is that process; false if it is gone.
bool signal_process(std::uint32_t pid, std::uint64_t ticks, int number);
/// Sends SIGKILL and waits up to `kill_timeout`, because a process keeps its cgroup and its files until it has exited.
void kill_and_wait(const net::owned::process& process);

} // namespace troupe::actors::runtime
