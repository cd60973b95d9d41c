#include "actors/cluster/lifecycle/key_step.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/node_keys.hpp"
#include "actors/cluster/lifecycle/pki_check.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "net/certificates/certificate.hpp"
#include "net/certificates/files.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/api/json.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/cluster/lifecycle.hpp"
#include "policies/framework/health/problems/key_catch_up_failed.hpp"
#include "policies/framework/health/problems/keys_not_updated.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

void create_keys(const running_node& node, const policies::cluster::key_version& wanted) {
  auto& host = node.context.host;
  const auto directory = std::filesystem::path(node.config.data_dir) / "pki";
  const auto files = load_key_files(directory, host.disk());
  if (keyring_in(files).version != wanted) save_key_files(directory, rotated(files, wanted, host.now()), host.disk());
}

/// Makes all components use the files in `<data-dir>/pki`. The caller holds `node.loaded->try_lock()`.
void reload_keys(running_node& node) {
  const auto saved = unwrap(open_pki(node.config, node.context.host));
  node.loaded->reload(saved);
  node.keys = saved.version;
  spdlog::info("troupe: keys_loaded version={} step={}", saved.version.number, saved.version.step);
  save_recovery_copies({node.config.data_dir, node.context.host.disk()}); // Saving keys has deleted their digests.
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

step_ptr key_step() { return std::make_unique<key_follower>(); }

namespace {

namespace certificates = net::certificates;
namespace joining = policies::joining;

constexpr std::chrono::milliseconds catch_up_timeout{1'500}, catch_up_interval{3'000};
/// A control-plane node cannot catch up. It only checks whether its CA was dropped, in order to report that.
constexpr std::chrono::milliseconds dropped_ca_interval{30'000};

struct catch_up_outcome {
  std::optional<joining::renew_reply> reply{};
  std::string error{}; ///< Empty if the server does not respond, or if the worker is not behind
  bool revoked = false, removed = false;
  std::string signer{}; ///< The cluster's current CA
};

std::string dropped_ca_text(const cluster_config& config, node_host& host) {
  return lost_state_text(config, config.data_dir + "/pki is a copy from before a rotation of the cluster's CA", host);
}

/// Changes nothing on this node or in the cluster.
task<catch_up_outcome> request_catch_up(node_context context, const cluster_config& config, joining::address server) {
  const auto known = unwrap(trust_of(config, context.host.disk()));
  catch_up_outcome out;
  cluster_request request{server, {}, "GET", "ca", {}, catch_up_timeout};
  const auto published = co_await context.send(request);
  if (!published || !published->ok()) co_return out;
  const auto document = api::parse_or_null(published->body);
  const auto current = policies::trust::certificates_in(api::string_at(document, {"authority"}));
  const auto trusted = policies::trust::certificates_in(known.authority_pem);
  if (current.empty() || current == trusted) co_return out;
  const auto successions = api::strings_at(document, {"successions"});
  const bool descends = certificates::is_successor(current.front(), trusted, {successions.begin(), successions.end()});
  const bool shares_no_ca = std::ranges::find_first_of(current, trusted) == current.end();
  if (config.control_plane) {
    out.revoked = descends && shares_no_ca;
    if (out.revoked) out.error = dropped_ca_text(config, context.host);
    co_return out;
  }
  if (!descends) {
    out.error = fmt::format("the CA of {} does not descend from this node's CA", joining::to_text(server));
    co_return out;
  }

  out.signer = current.front();
  auto wanted = renew_request_of(config, context.host);
  wanted.signing_request = unwrap(certificates::make_signing_request(known.own.value().key, "troupe node"));
  request = {server, {out.signer, {}}, "POST", "catch-up", joining::encode(wanted), catch_up_timeout};
  const auto response = co_await context.send(request);
  if (!response) {
    out.error = fmt::format("{}: {}", joining::to_text(server), response.error());
  } else if (response->ok()) {
    out.reply = unwrap(joining::decode_renew_reply(response->body));
  } else if (response->code == joining::revoked_code) {
    out.revoked = true;
    out.error = fmt::format("{}: run 'troupe token create' on a control-plane node, and then start this node with '{}'",
                            response->message(), rejoin_command(config.data_dir, context.host.disk()));
  } else if (response->code != 409) {
    out.removed = says_removed(*response);
    out.error = response->message();
  } else if (shares_no_ca) {
    out.error = dropped_ca_text(config, context.host);
  }
  co_return out;
}

void save_caught_up(const cluster_config& config, const joining::renew_reply& reply, node_host& host) {
  const auto directory = std::filesystem::path(config.data_dir) / "pki";
  save_credentials(config, reply, unwrap(certificates::load_credential(directory, "node", host.disk())).key, host);
  spdlog::info("troupe: caught_up_with_rotation version={}", reply.key_version.number);
}

class catch_up_follower final : public lifecycle_step {
public:
  catch_up_follower() : lifecycle_step(health::key_catch_up_failed) {}

  task<> run(running_node& node) override {
    const auto now = node.context.steady_now();
    if (node.is_linked && !must_reload_) {
      next_attempt_.reset();
      error_.clear();
      co_return;
    }
    const bool only_checks = node.config.control_plane;
    constexpr std::chrono::milliseconds relink_time{500};
    if (!next_attempt_) next_attempt_ = now + (only_checks ? dropped_ca_interval : relink_time);
    if (now >= next_attempt_.value()) {
      co_await attempt(node);
      next_attempt_ = node.context.steady_now() + (only_checks ? dropped_ca_interval : catch_up_interval);
    }
    if (!error_.empty()) throw command_error(error_);
  }

private:
  /// Tries one server, because the other steps wait meanwhile.
  task<> attempt(running_node& node) {
    auto& disk = node.context.host.disk();
    const auto servers = api_servers(node.config, false, disk);
    const auto lock = node.loaded->try_lock();
    if (servers.empty() || !lock) co_return;
    const auto& server = servers[attempts_++ % servers.size()];
    const auto outcome = co_await request_catch_up(node.context, node.config, server);
    if (outcome.removed) node.process->request(process_exit::removed);
    if (outcome.reply || !outcome.error.empty()) error_ = outcome.error;
    if (outcome.reply) {
      must_reload_ = true;
      save_caught_up(node.config, outcome.reply.value(), node.context.host);
    }
    if (must_reload_) reload_keys(node);
    must_reload_ = false;
  }

  std::optional<std::chrono::steady_clock::time_point> next_attempt_; ///< Unset while the node is linked
  std::size_t attempts_ = 0;
  std::string error_;
  bool must_reload_ = false;
};

} // namespace

task<bool> catch_up_at_start(node_context context, const cluster_config& config,
                             std::chrono::steady_clock::time_point deadline) {
  // An API server host issues its own certificate later in the start.
  if (!trust_of(config, context.host.disk())) co_return false;
  const auto servers = api_servers(config, false, context.host.disk());
  for (const auto& server : servers) {
    if (context.steady_now() >= deadline) break;
    const auto outcome = co_await request_catch_up(context, config, server);
    if (outcome.removed) note_removal(config.data_dir, context.host);
    if (outcome.removed) throw node_removed(removed_text(config.data_dir, context.host.disk()));
    if (outcome.revoked) throw command_error(outcome.error);
    if (!outcome.reply) continue; // The running node retries, and reports the error.
    save_caught_up(config, outcome.reply.value(), context.host);
    co_return true;
  }
  co_return false;
}

task<bool> rejoins_after_revocation(node_context context, const cluster_config& config, std::string join_text) {
  const auto known = trust_of(config, context.host.disk());
  const auto token = joining::parse_join_string(join_text);
  const auto is_pinned = [&](const std::string& pem) {
    return token && certificates::public_key_hash(pem) == token->ca;
  };
  if (config.control_plane || !known || is_pinned(known->authority_pem)) co_return false;
  const auto servers = token ? token->addresses : api_servers(config, false, context.host.disk());
  const auto deadline = context.steady_now() + 2 * catch_up_timeout;
  for (const auto& server : servers) {
    if (context.steady_now() >= deadline) break;
    const auto outcome = co_await request_catch_up(context, config, server);
    if (outcome.revoked) co_return !token || is_pinned(outcome.signer);
  }
  co_return false;
}

step_ptr catch_up_step() { return std::make_unique<catch_up_follower>(); }

} // namespace troupe::actors::cluster
