#pragma once
#include "actors/runtime/embedded/container_manager.hpp"
#include "actors/runtime/embedded/sandbox_network.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::actors::runtime {

/// The embedded runtime's backend. It manages sandboxes, and orders the steps of its parts in a recovery or purge.
class machine final : public backend, public std::enable_shared_from_this<machine> {
public:
  machine(embedded_config config, environment_ptr env, std::shared_ptr<io_thread> io);

  recovered recover() override;
  std::vector<condition> conditions() override;
  error_or<> update_qos(const policies::oci::limits_by_cgroup& pods) override;
  error_or<> set_pod_cidr(const std::string& cidr) override { return network_.bridge().set_cidr(cidr); }
  error_or<sandbox_record> make_sandbox(sandbox_record wanted) override;
  error_or<> keep_ports(const sandbox_record& s) override { return network_.keep_ports(s); }
  error_or<> stop_sandbox(const sandbox_record& s) override;
  error_or<> remove_sandbox(const sandbox_record& s) override;
  bool sandbox_lives(const sandbox_record& s) override;
  error_or<> resize(const sandbox_record& s, const policies::oci::resources& before,
                    const std::vector<container_record>& containers) override;
  error_or<container_record> make_container(const sandbox_record& s, container_record wanted) override {
    return containers_.create(s, std::move(wanted));
  }
  error_or<container_record> start_container(const container_record& c) override { return containers_.start(c); }
  error_or<> signal(const container_record& c, int number) override { return containers_.signal(c, number); }
  container_record collect(const container_record& c) override { return containers_.collect(c); }
  error_or<> remove_container(const container_record& c) override { return containers_.remove(c); }
  error_or<> rotate_log(const container_record& c, std::uint32_t keep) override;
  std::vector<container_usage> stats(const std::vector<sandbox_record>& sandboxes,
                                     const std::vector<container_record>& containers, detail wanted) override;
  void exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
            std::stop_token stop, std::function<void(exec_result)> done) override;
  void watch(std::function<void(std::string)> ended) override {
    exits_.start(where_.exits(), std::move(ended), problems);
  }

  /// Starts to check the external network and to release its leftover attachments, if there are any. Call it after
  /// `recover`.
  void monitor_network() { network_.start_monitor(); }

  [[nodiscard]] const layout& where() const noexcept { return where_; }

  /// For the end of the host: signals all containers and waits for their ends, or kills them.
  void end_everything();
  /// For purge: all of these at once, whatever their state.
  [[nodiscard]] std::vector<std::string> purge_everything(bool images);

private:
  error_or<> start_pause(sandbox_record& s);
  error_or<> write_sandbox_files(const sandbox_record& s);
  error_or<> mount_shm(const sandbox_record& s);
  error_or<> save(const sandbox_record& s) const { return write_state(where_.sandbox(s.status.id), s); }
  [[nodiscard]] owned_cgroup own(const std::string& cgroup) const { return {config_.instance, cgroup}; }

  std::optional<sandbox_record> recover_sandbox(const std::string& id, bool rebooted);
  std::optional<container_record> recover_container(const std::string& id, const recovered& found, bool rebooted);
  void resume_container(const container_record& c);
  void discard_sandbox(const std::string& id);
  void discard_container(const std::string& id);
  void remove_stray_cgroups(const recovered& found);
  void remove_stray_files(const recovered& found);
  void kill_stray_pauses(const recovered& found) const;

  embedded_config config_;
  environment_ptr env_;
  std::shared_ptr<io_thread> io_;
  layout where_{config_};
  cgroups cgroups_;
  error_or<> cgroup_setup_ = cgroups_.open_top();
  std::vector<condition> host_conditions_;
  api::time_point host_checked_at_{};
  exit_watcher exits_{io_};
  container_manager containers_{config_, *env_, cgroups_, exits_, *this};
  sandbox_network network_{config_, *this}; ///< It has threads, so it is destroyed first.
};

} // namespace troupe::actors::runtime
