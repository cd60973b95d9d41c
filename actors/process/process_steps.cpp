#include "actors/process/process_steps.hpp"
#include "actors/cluster/lifecycle/file_repair.hpp"
#include "actors/cluster/lifecycle/pki_check.hpp"
#include "actors/process/local_capacity.hpp"
#include "actors/process/process.hpp"
#include "actors/process/upgrade_agent.hpp"
#include "net/certificates/files.hpp"
#include "policies/framework/health/problems/disk_reserve_missing.hpp"
#include "policies/text/address.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

class housekeeping final : public lifecycle_step {
public:
  explicit housekeeping(storage::engine::disk_reserve& reserve) : reserve_(&reserve) {}

  task<> run(running_node& node) override {
    if (!node.serving) co_return;
    reserve_->refresh(); // The store's member reports the level.
    node.problems.set(health::disk_reserve_missing, {}, reserve_->error());
    release_unused_memory();
  }

private:
  storage::engine::disk_reserve* reserve_;
};

struct upgrade_restart final : lifecycle_step {
  task<> run(running_node& node) override {
    if (upgrade_requested()) node.restart("troupe upgrade");
    co_return;
  }
};

} // namespace

void add_process_steps(std::vector<named_step>& steps, storage::engine::disk_reserve& reserve) {
  // It comes first, so that it also runs on a damaged node.
  steps.insert(steps.begin(), named_step{"housekeeping", std::make_unique<housekeeping>(reserve)});
  steps.push_back({"upgrade", std::make_unique<upgrade_restart>()});
}

namespace {

class access_repair final : public lifecycle_step {
public:
  explicit access_repair(data_dir_lock& lock) : lock_(&lock) {}

  task<> run(running_node& node) override {
    repair(node);
    co_return;
  }

private:
  void repair(running_node& node) {
    if (unwrap(lock_->repair(node.config.data_dir))) report_repair(node.problems, {"lock", "is missing or damaged"});
    if (!node.config.runs(policies::cluster::component::apiserver)) return;
    const saved_files files{node.config.data_dir, node.context.host.disk()};
    const auto file = files.directory / "kubeconfig";
    const auto stamp = files.disk.stamp(file);
    if (stamp && stamp == kubeconfig_intact_at_) return;
    if (kubeconfig_has_credentials(files)) {
      kubeconfig_intact_at_ = stamp;
      return;
    }
    const auto found = files.damage("kubeconfig");
    const auto admin = unwrap(net::certificates::load_credential(files.directory / "pki", "admin", files.disk));
    files.set_aside(found.name);
    unwrap(files.disk.remove(file));
    unwrap(
        write_kubeconfigs(node.config.data_dir, "", admin_access_of(node.config, files.content("pki/ca.crt"), admin)));
    kubeconfig_intact_at_ = files.disk.stamp(file);
    report_repair(node.problems, found);
  }

  data_dir_lock* lock_;
  std::optional<std::int64_t> kubeconfig_intact_at_;
};

} // namespace

admin_access admin_access_of(const cluster_config& config, const std::string& authority_pem,
                             const net::certificates::credential& admin) {
  const auto& vip = config.api_listener().vip;
  return {config.cluster_id,       local_api_url(config),
          authority_pem,           admin.certificate_pem,
          admin.key.private_pem(), vip.empty() ? "" : "https://" + text::join_host_port(vip, config.api_port)};
}

step_ptr access_repair_step(data_dir_lock& lock) { return std::make_unique<access_repair>(lock); }

} // namespace troupe::actors::cluster
