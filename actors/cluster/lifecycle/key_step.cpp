#include "actors/cluster/lifecycle/key_step.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/lifecycle/pki_check.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/cluster/lifecycle.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

void create_keys(const running_node& node, const policies::cluster::key_version& wanted) {
  auto& host = node.context.host;
  const auto directory = std::filesystem::path(node.config.data_dir) / "pki";
  const auto files = load_key_files(directory, host.disk());
  if (keyring_in(files).version != wanted) save_key_files(directory, rotated(files, wanted, host.now()), host.disk());
}

struct key_follower final : lifecycle_step {
  key_follower() : lifecycle_step(health::keys_not_updated) {}

  task<> run(running_node& node) override {
    using policies::cluster::key_task;
    const auto* record = node.own_record();
    if (record == nullptr || !record->keys) co_return;
    const auto recorded = record->keys.value();
    const bool has_keyring = node.config.runs(component::apiserver);
    const auto due = policies::cluster::plan_keys(node.keys, recorded, node.serving, has_keyring);
    const auto oldest = std::max(recorded.running.number, recorded.creates && has_keyring ? 0 : recorded.wanted.number);
    const bool updates = due == key_task::fetch || due == key_task::create;
    if (updates) {
      const auto lock = node.loaded->try_lock();
      if (!lock) co_return;
      if (due == key_task::fetch)
        co_await fetch_credentials(node.context, node.config, oldest);
      else
        create_keys(node, recorded.wanted);
      const bool was_outdated = node.config.runs(component::apiserver) && node.keys.number < recorded.running.number;
      reload_keys(node);
      // The watch caches keep the objects that they could not decrypt marked as unreadable.
      if (was_outdated) co_return node.restart("the node started with an older copy of its keys");
    }
    // An older API server does not record that this node reloads keys. Older hosts also remove that from the records
    // that they relay, but then from all of them.
    const bool unrecorded = !recorded.reloads && node.is_linked && policies::joining::servers_reload_keys(node.records);
    if (due == key_task::report || (node.serving && (updates || unrecorded)))
      co_await report_key_version(node.context, node.config, node.keys);
  }
};

} // namespace

void reload_keys(running_node& node) {
  const auto saved = unwrap(open_pki(node.config, node.context.host));
  node.loaded->reload(saved);
  node.keys = saved.version;
  spdlog::info("troupe: keys_loaded version={} step={}", saved.version.number, saved.version.step);
  save_recovery_copies({node.config.data_dir, node.context.host.disk()}); // Saving keys has deleted their digests.
}

step_ptr key_step() { return std::make_unique<key_follower>(); }

} // namespace troupe::actors::cluster
