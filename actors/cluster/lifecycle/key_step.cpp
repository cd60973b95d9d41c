#include "actors/cluster/lifecycle/key_step.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "policies/cluster/lifecycle.hpp"

namespace troupe::actors::cluster {

namespace {

void create_keys(const running_node& node, const policies::cluster::key_version& wanted) {
  auto& host = node.context.host;
  const auto directory = std::filesystem::path(node.config.data_dir) / "pki";
  const auto files = load_key_files(directory, host.disk());
  if (keyring_in(files).version != wanted) save_key_files(directory, rotated(files, wanted, host.now()), host.disk());
}

struct key_follower final : lifecycle_step {
  key_follower() : lifecycle_step({"KeysNotUpdated", check_server_and_disk, std::chrono::minutes(1)}) {}

  task<> run(running_node& node) override {
    using policies::cluster::key_task;
    const auto* record = node.own_record();
    if (record == nullptr || !record->keys) co_return;
    const auto recorded = record->keys.value();
    const auto due = policies::cluster::plan_keys(node.keys, recorded, node.serving);
    if (due == key_task::report) co_await report_key_version(node.context, node.config, node.keys);
    if (due == key_task::fetch) co_await fetch_credentials(node.context, node.config, recorded.wanted.number);
    if (due == key_task::create) create_keys(node, recorded.wanted);
    if (due == key_task::fetch || due == key_task::create) node.restart("the cluster's keys changed");
  }
};

} // namespace

step_ptr key_step() { return std::make_unique<key_follower>(); }

} // namespace troupe::actors::cluster
