#include "actors/cluster/lifecycle/file_repair.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/pki_check.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/store/interface/problems.hpp"
#include "net/certificates/files.hpp"
#include "policies/cluster/file_repair.hpp"
#include "policies/framework/health/problems/file_not_repaired.hpp"
#include "policies/framework/health/problems/file_repaired.hpp"
#include "policies/framework/health/problems/recovery_copy_not_saved.hpp"
#include "policies/framework/health/problems/state_lost.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

// A running node checks its identity and keys for changes every second, compares their content every 30 seconds, and
// rewrites damaged files from memory. At a start, the files come from these sources:
//
// - cluster.json, roster.json, pki/ca.crt, pki/version and pki/node.* come from the node's recovery-* files.
// - pki/ca.key and pki/sa.key come from another API server, over mutual TLS. The start fails if none responds in 20
//   seconds.
// - pki/admin.*, pki/apiserver.*, pki/wireguard.key, kubeconfig, lock and recovery-* are generated again.
//
// No node detects an older cluster.json that differs only in remembered flags and ports. A sole node does not detect an
// older pki/ if recovery-keys.json is missing or equally old.

namespace troupe::actors::cluster {

namespace {

using policies::cluster::component;
using policies::cluster::file_remedy;
using policies::cluster::passes_checksum;
using policies::cluster::saved_file;

constexpr const char* copy_from_api_server = "you can copy it from another API server host";

std::optional<node_list> intact_roster(const std::string& content) {
  auto nodes = policies::cluster::decode_nodes(content);
  if (!nodes || !passes_checksum(content)) return std::nullopt;
  return std::move(*nodes);
}

/// Carries out the remedy for each damaged file of a stopped node.
struct file_repairer {
  saved_files files;
  cluster_config config;
  node_host& host;

  [[nodiscard]] file_remedy remedy(saved_file kind, bool has_copy) const {
    policies::cluster::repair_sources sources{has_copy, config.components().has(component::apiserver)};
    auto nodes = intact_roster(files.content("roster.json")).value_or(node_list());
    if (nodes.empty()) nodes = intact_roster(files.content(recovery_file::roster)).value_or(node_list());
    for (const auto& node : nodes) {
      if (node.id == config.node_id || node.removed) continue;
      sources.has_other_control_plane |= node.control_plane;
      sources.has_other_api_server |= node.has(component::apiserver);
    }
    return remedy_for(kind, sources);
  }

  [[nodiscard]] std::string quoted(const std::string& name) const {
    return text::shell_word((files.directory / name).string());
  }

  [[noreturn]] void stop(const file_damage& found, const std::string& hint, const char* copy = nullptr) const {
    auto problem = fmt::format("{} {}", (files.directory / found.name).string(), found.cause);
    if (!hint.empty()) problem += fmt::format(" ({})", hint);
    if (copy != nullptr && files.disk.exists((files.directory / found.name).parent_path()))
      problem += fmt::format("\n- To use the node's last copy of this file, run: cp -b {} {}", quoted(copy),
                             quoted(found.name));
    throw command_error(lost_state_text(config, problem, host));
  }

  /// An empty `intact` deletes the file, so that the start generates it.
  void replace(const std::string& name, const std::string& intact) const {
    const auto found = files.damage(name);
    if (intact.empty()) {
      files.set_aside(name);
      unwrap(files.disk.remove(files.directory / name));
    } else {
      files.restore(name, intact);
    }
    files.note_repair(found);
  }

  /// `copy` is null if there is no intact one.
  void use_copy(const std::string& name, const char* copy, const std::string& hint) const {
    if (remedy(saved_file::identity, copy != nullptr) == file_remedy::stop) stop(files.damage(name), hint, copy);
    replace(name, files.content(copy));
  }

  void repair_roster() const {
    const auto nodes = intact_roster(files.content("roster.json"));
    const auto copy = intact_roster(files.content(recovery_file::roster)).value_or(node_list());
    // Only the first node has an empty roster, until it has registered itself. Removed nodes keep their records.
    const bool is_outdated =
        nodes && nodes->size() <= 1 && copy.size() > 1 && pki_check(files, host.now()).has_digests();
    if (nodes && (!nodes->empty() || config.founder) && !is_outdated) return;
    std::string hint = "you can copy it from another node";
    if (config.components().has(component::store))
      hint +=
          fmt::format("; if this is the cluster's only node, 'troupe store recover --yes --data-dir {}' rebuilds it",
                      text::shell_word(config.data_dir));
    use_copy("roster.json", copy.empty() ? nullptr : recovery_file::roster, hint);
  }

  void repair_credential(const pki_check& check, const std::string& stem) const {
    const auto certificate = "pki/" + stem + ".crt", key = "pki/" + stem + ".key";
    const bool is_node = stem == "node";
    if (check.is_credential_intact(stem) && (!is_node || node_id_in(files.content(certificate)) == config.node_id))
      return;
    // A new API server host writes its kubeconfig after it has issued these certificates.
    if (!is_node && !files.disk.exists(files.directory / certificate) &&
        !files.disk.exists(files.directory / "kubeconfig"))
      return;
    const bool has_copy = is_node && node_id_in(check.copy_of(certificate)) == config.node_id;
    if (remedy(is_node ? saved_file::node_credential : saved_file::generated, has_copy) == file_remedy::stop)
      stop(files.damage(net::certificates::key::from_pem(files.content(key)) ? certificate : key), "");
    for (const auto& name : {key, certificate}) {
      if (has_copy && check.matches_digest(name)) continue;
      // After a restore, the former certificates do not fit, but nothing is damaged.
      if (check.has_digests()) {
        replace(name, has_copy ? check.copy_of(name) : std::string());
      } else {
        files.set_aside(name);
        unwrap(files.disk.remove(files.directory / name));
      }
    }
  }

  void repair_wireguard_key() const {
    constexpr std::size_t key_bytes = 32;
    const std::string name = "pki/wireguard.key";
    const auto content = files.disk.load(files.directory / name);
    if (content && text::decode_base64(text::trim(*content)).value_or("").size() != key_bytes) replace(name, "");
  }

  /// Completes replacements that a crash has interrupted, so that they do not look like damage.
  void finish_replacements() const {
    const auto directory = files.directory / "pki";
    for (const std::string stem : {"node", "admin", "apiserver"}) {
      const auto journal = fmt::format("pki/{}.next", stem);
      if (!files.disk.exists(files.directory / journal)) continue;
      if (net::certificates::key::from_pem(files.content(journal)))
        unwrap(net::certificates::load_credential(directory, stem, files.disk));
      else
        replace(journal, "");
    }
    if (files.disk.exists(directory / "ca.key.next")) static_cast<void>(load_key_files(directory, files.disk));
  }
};

class running_repair final : public lifecycle_step {
public:
  running_repair() : lifecycle_step(health::file_not_repaired) {}

  task<> run(running_node& node) override {
    constexpr std::uint64_t passes_between_scrubs = 30;
    auto& disk = node.context.host.guarded_files();
    if (!guard_) {
      const saved_files files{node.config.data_dir, disk};
      for (const auto& repaired : files.take_noted_repairs())
        report_repair(node.problems, repaired);
      guard_ = disk.guard(files.directory);
    }
    // The actor skips a step that has thrown, and would then allow restarts. So this step reports its own failure.
    std::string error;
    try {
      disk.repair(++passes_ % passes_between_scrubs == 0,
                  [&node](const file_damage& repaired) { report_repair(node.problems, repaired); });
    } catch (const command_error& thrown) {
      error = thrown.what();
      node.is_damaged = true;
    }
    node.problems.set(failure(), {}, error);
    // A restart would close the only remaining copy of a lost replica.
    if (node.context.actor &&
        !store::replica_problem(node.context.actor->self().system(), health::state_lost.reason).empty())
      node.is_damaged = true;
    co_return;
  }

private:
  std::shared_ptr<void> guard_;
  std::uint64_t passes_ = 0;
};

class recovery_copier final : public lifecycle_step {
public:
  recovery_copier() : lifecycle_step(health::recovery_copy_not_saved) {}

  task<> run(running_node& node) override {
    auto& disk = node.context.host.guarded_files();
    const auto revision = disk.revision();
    if (revision == saved_revision_) co_return;
    const saved_files files{node.config.data_dir, disk};
    save_recovery_copies(files);
    saved_revision_ = revision;
  }

private:
  std::uint64_t saved_revision_ = 0;
};

/// The node that creates a version of the keys has the only copy until another API server fetches it. If all of them
/// still have the previous version, this repeats the step on their keys, and returns true. It also returns true if the
/// API server has left this node, whose start then deletes the keys.
task<bool> recreate_newest_keys(node_context context, const cluster_config& config) {
  auto& disk = context.host.disk();
  auto wanted = renew_request_of(config, context.host);
  wanted.wants_keys = true;
  cluster_request request{{}, unwrap(trust_of(config, disk)), "POST", "renew", encode(wanted), std::chrono::seconds(3)};
  const auto servers = api_servers(config, false, disk);
  key_files previous;
  policies::cluster::key_status recorded;
  for (const auto& server : servers) {
    request.server = server;
    const auto response = co_await context.send(request);
    if (!response || !response->ok()) co_return false;
    const auto reply = unwrap(policies::joining::decode_renew_reply(response->body));
    if (!reply.node.has(component::apiserver)) {
      unwrap(update_roster(config.data_dir, reply.nodes, disk));
      const auto next = assigned_placement(config, disk);
      if (next.components().has(component::apiserver)) co_return false;
      if (!has_credentials_for(next, disk)) co_await fetch_credentials(context, config);
      co_return true;
    }
    recorded = reply.node.keys.value_or(policies::cluster::key_status());
    if (reply.key_version.number >= recorded.running.number || reply.authority_key.empty()) co_return false;
    previous = {reply.authority, reply.authority_key, reply.service_account_key};
  }
  if (!recorded.creates) co_return false;
  save_key_files(config.data_dir + "/pki", rotated(previous, recorded.running, context.host.now()), disk);
  co_return true;
}

} // namespace

void repair_instance_file(const std::string& data_dir, node_host& host) {
  const saved_files files{data_dir, host.disk()};
  const auto found = load_instance(data_dir, files.disk),
             copy = load_instance(data_dir, files.disk, recovery_file::instance);
  const bool has_copy = copy && passes_checksum(files.content(recovery_file::instance));
  if (passes_checksum(files.content("cluster.json"))) {
    if (is_from_newer_release(data_dir, files.disk)) return;
    // A join or a restore deletes the digests, and can change the node's ID and generation.
    const bool is_comparable = found && has_copy && files.disk.exists(files.directory / recovery_file::keys) &&
                               found->cluster_id == copy->cluster_id;
    const bool is_outdated = is_comparable &&
                             (found->node_id != copy->node_id || found->generation < copy->generation) &&
                             node_id_in(files.content("pki/node.crt")) == copy->node_id;
    if (found && !is_outdated) return;
  }
  if (!found && !has_copy) return;
  const file_repairer repairer{files, has_copy ? *copy : *found, host};
  repairer.use_copy("cluster.json", has_copy ? recovery_file::instance : nullptr,
                    found ? "if you have edited it, remove its checksum field" : "");
}

void repair_identity_files(const cluster_config& config, node_host& host) {
  const file_repairer repairer{{config.data_dir, host.disk()}, config, host};
  const bool is_legacy = config.cluster_id.empty(); // Version 1 of cluster.json came without a roster or a node ID.
  if (!is_legacy) repairer.repair_roster();
  repairer.finish_replacements();
  const pki_check check(repairer.files, host.now());
  const bool has_api_server = config.components().has(component::apiserver);
  // Nothing in pki/ changes if the start is going to fail.
  if (has_api_server)
    for (const auto& found : check.damaged_shared_keys())
      if (repairer.remedy(saved_file::shared_key, false) == file_remedy::stop &&
          (check.is_authority_intact() || !check.copy_of("pki/ca.crt").empty()))
        repairer.stop(found, copy_from_api_server);
  if (!check.is_authority_intact())
    repairer.use_copy("pki/ca.crt", check.copy_of("pki/ca.crt").empty() ? nullptr : recovery_file::authority,
                      copy_from_api_server);
  if (is_legacy) return;
  if (!check.is_version_intact()) repairer.replace("pki/version", check.copy_of("pki/version"));
  repairer.repair_credential(check, "node");
  if (has_api_server)
    for (const auto* stem : {"admin", "apiserver"})
      repairer.repair_credential(check, stem);
  // Matching digests show that the node has run with this credential, and so has written it to the kubeconfig.
  if (has_api_server && check.matches_digest("pki/admin.crt") && !kubeconfig_has_credentials(repairer.files))
    repairer.replace("kubeconfig", "");
  repairer.repair_wireguard_key();
}

task<> repair_shared_keys(node_context context, const cluster_config& config) {
  constexpr std::chrono::milliseconds timeout{20'000}, backoff{500};
  const saved_files files{config.data_dir, context.host.disk()};
  if (!config.components().has(component::apiserver) || api_servers(config, false, files.disk).empty()) co_return;
  const auto damaged = pki_check(files, context.host.now()).damaged_shared_keys();
  if (damaged.empty()) co_return;
  for (const auto& found : damaged)
    files.set_aside(found.name);
  // The store may have values that older keys cannot decrypt.
  std::int64_t oldest_keys = 0;
  for (const auto& node : saved_roster(config.data_dir, files.disk))
    if (node.id == config.node_id && node.keys) oldest_keys = node.keys->running.number;
  const file_repairer repairer{files, config, context.host};
  const auto deadline = context.steady_now() + timeout;
  for (;;) {
    try {
      const bool recreated = co_await recreate_newest_keys(context, config);
      if (!recreated) co_await fetch_credentials(context, config, oldest_keys);
      break;
    } catch (const node_removed&) {
      note_removal(config.data_dir, context.host);
      throw;
    } catch (const command_error& error) {
      const bool timed_out = context.steady_now() >= deadline;
      if (timed_out && error.code() == error_code::cloned) throw;
      if (timed_out)
        repairer.stop(damaged.front(), fmt::format("cannot fetch it: {}; start again when the other nodes have a "
                                                   "quorum, or copy it from another API server host",
                                                   error.what()));
    }
    co_await context.pause(backoff);
  }
  for (const auto& found : damaged)
    files.note_repair(found);
}

step_ptr file_repair_step() { return std::make_unique<running_repair>(); }

step_ptr recovery_copy_step() { return std::make_unique<recovery_copier>(); }

void report_repair(const health::reporter& problems, const file_damage& repaired) {
  problems.record(health::file_repaired, repaired.name,
                  fmt::format("the file {}, so the node has replaced it", repaired.cause));
}

} // namespace troupe::actors::cluster
