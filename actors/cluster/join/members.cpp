#include "actors/cluster/join/services.hpp"
#include "actors/cluster/link/liveness.hpp"
#include "actors/cluster/settings/records.hpp"
#include "actors/framework/health/reporter.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/key_rotation.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/cluster/join/serving_address.hpp"
#include "policies/cluster/member_health.hpp"
#include "policies/framework/health/problems/node_not_readmitted.hpp"
#include "policies/framework/peer_error.hpp"
#include "policies/text/digest.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace certificates = net::certificates;
namespace joining = policies::joining;
using policies::cluster::node_record;

api::status removed() {
  return with_code(api::unauthorized("this node was removed from the cluster; to join it again, run 'troupe node "
                                     "reset' and then 'troupe join TOKEN'"),
                   policies::peer_error::node_removed);
}

/// Null unless the secret is right: a stranger learns nothing about tokens.
const registry::entry<joining::token_record>* token_of(const registry& all, const joining::join_request& r,
                                                       const registrar_config& config) {
  auto found = all.tokens.find(r.token_id);
  if (found == all.tokens.end()) return nullptr;
  auto& token = found->second.value;
  const bool is_discovery = token.description == joining::discovery_token_description;
  if (is_discovery && config.discovery_token_id.value_or(token.id) != token.id) return nullptr;
  return text::equal_secrets(text::sha256_hex(token.salt + r.secret), token.hash) ? &found->second
                                                                                              : nullptr;
}

/// A node whose certificate has ended joins again with its newest key, and is the same one.
void note_key(store::mvcc::txn_request& txn, const registry& all, std::uint64_t node, const std::string& key) {
  for (auto& [hash, id] : all.joined)
    if (id.value == node && hash != key) erase(txn, joined_key(hash), id.revision);
  auto there = all.joined.find(key);
  if (there == all.joined.end() || there->second.value != node)
    replace(txn, joined_key(key), there == all.joined.end() ? 0 : there->second.revision, std::to_string(node));
}

certificates::key requested_key(const std::string& signing_request) {
  auto holder = certificates::verify_signing_request(signing_request);
  if (!holder) reject(api::bad_request("invalid certificate signing request: " + holder.error().message()));
  return std::move(*holder);
}

using listed_objects = task<std::vector<api::object_ptr>>;

listed_objects list_cluster_objects(const registrar_context& context, apiserver::resource_path type, const char* kind) {
  const auto response = co_await context.api_client().resource(type).list().or_error();
  if (const auto checked = apiserver::check_response(response); !checked)
    reject(
        api::service_unavailable(fmt::format("cannot list the cluster's {}s: {}; try again", kind, checked.error())));
  std::vector<api::object_ptr> objects;
  for (const auto& each : (*response)->items) objects.push_back(each.pointer());
  co_return objects;
}

listed_objects list_node_objects(const registrar_context& context) {
  return list_cluster_objects(context, {"", "v1", "nodes"}, "Node");
}

listed_objects list_service_cidrs(const registrar_context& context) {
  return list_cluster_objects(context, {"networking.k8s.io", "v1", "servicecidrs"}, "ServiceCIDR");
}

task<std::string> sign(const registrar_context& context, const node_record& node, const registry& all,
                       const certificates::key& holder, const question& request) {
  if (const auto problem = context.env->clock_problem(); !problem.empty())
    reject(api::service_unavailable("this API server cannot issue certificates, because " + problem));
  const auto subject = policies::cluster::subject_of({node.id, node.name, node.control_plane});
  // Links are opened from either side, so a node is server and client.
  certificates::certificate_request csr{subject.common_name, subject.organizations, subject.dns_names, {}, true, true};
  const auto& settings = context.config.settings;
  joining::reserved_names reserved{context.config.api_addresses, settings.service_cidr + ',' + settings.cluster_cidr};
  if (context.api_server && !node.control_plane && !joining::connects_from_own_address(node, request.address)) {
    reserved.node_objects = co_await list_node_objects(context);
    reserved.service_cidrs = co_await list_service_cidrs(context);
  }
  csr.ip_addresses = joining::serving_addresses(node, request.address, all.records(), reserved);
  auto pem = certificates::issue_for(context.config.authority, holder, csr,
                                     {context.env->now(), context.config.certificate_life}, context.random);
  if (!pem) reject(api::internal_error(pem.error().message()));
  co_return std::move(*pem);
}

/// Saves a new node with the hash of its key, and counts one use of the token.
store::mvcc::txn_request join_transaction(const registry& all, const node_record& node, const std::string& key,
                                          registry::entry<joining::token_record> token) {
  store::mvcc::txn_request txn;
  replace(txn, std::string(joining::last_id_key), all.last_id.revision, std::to_string(node.id));
  replace_node(txn, node, 0);
  replace(txn, joined_key(key), all.joined.contains(key) ? all.joined.at(key).revision : 0, std::to_string(node.id));
  if (token.value.uses_left > 0) --token.value.uses_left;
  replace(txn, joining::token_record_key(token.value.id), token.revision, joining::encode(token.value));
  return txn;
}

/// Runs before the node's record changes, so that a copy cannot replace the original's address.
task<> reject_clone(const registrar_context& context, const policies::cluster::node_identity& node,
                    const joining::renew_request& request) {
  const auto process = request.process.value_or("");
  const bool is_clone = co_await link::has_other_process(context.core, context.directory, node.id, process);
  if (!is_clone) co_return;
  health::reporter(context.core.self()).record(policies::cluster::clone_incident(node.name, request.address));
  reject(with_code(api::bad_request(policies::cluster::clone_error(node.name)), policies::peer_error::node_cloned));
}

/// Creates the record of a node that joined after the backup from which the cluster was restored.
task<> readmit_node(const registrar_context& context, const registry_session& session, const registry& all,
                    const policies::cluster::node_identity& identity, const joining::renew_request& request) {
  joining::cluster_view view{all.records(), all.last_id.value, context.config.settings.cluster_cidr,
                             context.config.program, context.now()};
  if (context.api_server) view.node_objects = co_await list_node_objects(context);
  const auto node = joining::readmit(identity, request, view);
  if (!node) {
    health::reporter(context.core.self())
        .record(health::node_not_readmitted, "nodes/" + identity.name,
                "it joined after the restored backup was taken, and " + node.error().message());
    reject(removed());
  }
  store::mvcc::txn_request txn;
  require_unchanged_nodes(txn, all);
  replace_node(txn, *node, 0);
  // A concurrent join compares this key, and could otherwise take the same name or pod CIDR.
  replace(txn, std::string(joining::last_id_key), all.last_id.revision, std::to_string(all.last_id.value));
  const bool committed = co_await session.commit(std::move(txn));
  if (committed) spdlog::info("registrar: node_readmitted id={} name={}", identity.id, identity.name);
}

template <class Reply> void add_private_keys(Reply& reply, const registrar_config& config) {
  reply.authority_key = config.authority_key_pem;
  reply.service_account_key = config.service_account_key_pem;
}

template <class Reply> answer encoded_response(const Reply& reply) { return {200, joining::encode(reply)}; }

} // namespace

task<answer> join_service::authority() const {
  const auto& successions = context_.config.successions;
  const api::json::object body{{"authority", context_.config.trusted_authorities},
                               {"successions", api::json::array(successions.begin(), successions.end())},
                               {"clock", context_.now()},
                               {"program", context_.config.program},
                               {"placement", true}};
  co_return json_response(body);
}

task<answer> join_service::join(const question& request) {
  const auto& config = context_.config;
  if (!failures_.may_try(request.address, context_.steady_now()))
    co_return error_response(api::too_many_requests("too many failed attempts to join; try again in a few seconds", 5));
  auto candidate = or_bad_request(joining::decode_join_request(request.body));
  if (candidate.address.empty()) candidate.address = request.address;
  registry_session session(context_);
  std::vector<api::object_ptr> node_objects;
  bool has_node_objects = false;
  try {
    for (;;) {
      const auto all = co_await session.read();
      const auto* token = token_of(all, candidate, config);
      or_reject(joining::check_token(token ? &token->value : nullptr, context_.now()));
      // An unreadable record may hold the name or the pod CIDR that the new node would get.
      if (!all.unreadable.empty()) reject(api::internal_error(all.unreadable));
      if (!all.node(config.node_id)) reject(api::service_unavailable("the cluster is starting"));
      if (auto valid = joining::validate_join_network(candidate, config.settings); !valid)
        reject(api::bad_request(valid.error().message()));
      if (context_.api_server && !has_node_objects) {
        // A new member must not take the name or the pod CIDR of a stock kubelet.
        node_objects = co_await list_node_objects(context_);
        has_node_objects = true;
        continue;
      }

      const auto holder = requested_key(candidate.signing_request);
      const auto key = text::sha256_hex(holder.public_der());
      const auto* known = all.joined.contains(key) ? all.node(all.joined.at(key).value) : nullptr;
      auto node = or_reject(joining::admit(candidate, &token->value,
                                           {all.records(), all.last_id.value, config.settings.cluster_cidr,
                                            config.program, context_.now(), node_objects},
                                           known ? &known->value : nullptr));
      or_reject(all.check_release(node));
      if (all.encrypted && node.control_plane && !candidate.encryption)
        reject(api::bad_request("troupe on this host is too old for a control-plane node of this cluster, whose "
                                "Secrets are encrypted: install the version that the cluster runs"));
      const bool rejoins = known && known->value == node;
      if (node.keys && !rejoins) node.keys->running = config.key_version;

      const auto certificate = co_await sign(context_, node, all, holder, request);
      joining::join_reply reply{node, config.settings, certificate, config.trusted_authorities, {}, {}, all.records()};
      if (node.has(joining::component::apiserver)) add_private_keys(reply, config);
      if (!rejoins) {
        reply.nodes.push_back(node);
        auto txn = join_transaction(all, node, key, *token);
        const bool committed = co_await session.commit(std::move(txn));
        if (!committed) continue;
      }
      spdlog::info("registrar: node_joined id={} name={} address={} components={} again={}", node.id, node.name,
                   node.address, joining::short_text(node.components()), rejoins);
      co_return encoded_response(reply);
    }
  } catch (const rejection& error) {
    if (error.status.code == 401) {
      failures_.failed(request.address, context_.steady_now());
      spdlog::warn("registrar: join_refused address={}", request.address);
    }
    co_return error_response(error.status);
  }
}

task<answer> join_service::renew(const question& request) const {
  const auto& config = context_.config;
  if (!request.node) reject(api::unauthorized("only a node with a certificate of this cluster can renew it"));
  const auto wanted = or_bad_request(joining::decode_renew_request(request.body));
  if (wanted.process && !wanted.process->empty()) co_await reject_clone(context_, *request.node, wanted);
  registry_session session(context_);
  for (;;) {
    const auto all = co_await session.read();
    const auto* found = all.node(request.node->id);
    // A node that is told of its removal stops its pods.
    if (!found && !all.unreadable.empty()) reject(api::internal_error(all.unreadable));
    // The first node writes its own record shortly after it starts.
    if (!found && request.node->id == config.node_id) reject(api::service_unavailable("the cluster is starting"));
    // Records are never deleted, so only a restore leaves an ID below the counter without one.
    if (!found && request.node->id <= all.last_id.value) {
      co_await readmit_node(context_, session, all, *request.node, wanted);
      continue;
    }
    if (!found || found->value.removed || found->value.name != request.node->name) reject(removed());
    // An older release changes its address only when it starts.
    if (!wanted.process && !wanted.address.empty() && wanted.address != found->value.address)
      co_await reject_clone(context_, *request.node, wanted);
    // Unlike a join, a renewal does not check the clock: TLS reports a wrong one, and a member keeps its place.
    if (joining::version_fit(wanted.program, config.program) != joining::fit::good)
      reject(api::bad_request(
          fmt::format("troupe {} on this host is incompatible with the cluster, which runs {}: install that version",
                      wanted.program, config.program)));
    const auto node = or_reject(joining::renewed_record(found->value, wanted));
    or_reject(all.check_release(node));
    if (wanted.oldest_keys > config.key_version.number)
      reject(api::service_unavailable("this API server does not have the new keys yet"));

    joining::renew_reply reply{node, {}, config.trusted_authorities, all.records()};
    reply.key_version = config.key_version;
    reply.settings = config.settings;
    if (wanted.wants_keys && node.has(joining::component::apiserver)) {
      add_private_keys(reply, config);
      spdlog::info("registrar: keys_sent id={} name={}", node.id, node.name);
    }
    for (auto& each : reply.nodes)
      if (each.id == node.id) each = node;
    store::mvcc::txn_request txn;
    // A release that cannot reload keys has no stored settings either.
    if (!wanted.reloads_keys && node.keys != found->value.keys)
      actors::cluster::erase_settings_report(txn, node.id);
    if (!wanted.signing_request.empty()) {
      const auto holder = requested_key(wanted.signing_request);
      reply.certificate = co_await sign(context_, node, all, holder, request);
      note_key(txn, all, node.id, text::sha256_hex(holder.public_der()));
      spdlog::info("registrar: certificate_renewed id={} name={}", node.id, node.name);
    }
    if (node == found->value && txn.success.empty()) co_return encoded_response(reply);
    replace_node(txn, node, found->revision);
    const bool committed = co_await session.commit(std::move(txn));
    if (committed) co_return encoded_response(reply);
  }
}

task<answer> join_service::catch_up(const question& request) {
  if (!failures_.may_try(request.address, context_.steady_now()))
    reject(api::too_many_requests("too many failed attempts to catch up; try again in a few seconds", 5));
  const auto holder = requested_key(or_bad_request(joining::decode_renew_request(request.body)).signing_request);
  registry_session session(context_);
  const auto all = co_await session.read();
  const auto known = all.joined.find(text::sha256_hex(holder.public_der()));
  const auto* found = known == all.joined.end() ? nullptr : all.node(known->second.value);
  if (!found && !all.unreadable.empty()) reject(api::internal_error(all.unreadable));
  if (!found) {
    failures_.failed(request.address, context_.steady_now());
    spdlog::warn("registrar: catch_up_rejected address={}", request.address);
    reject(api::unauthorized("the cluster does not know this node's key; run 'troupe node remove NAME' on a "
                             "control-plane node, and then reset this node and join it again"));
  }
  const auto& node = found->value;
  if (node.removed) reject(removed());
  or_reject(joining::check_catch_up(node, context_.config.key_version.number));
  // A signing request can be replayed, so the response must be useless without the node's key.
  const auto certificate = co_await sign(context_, node, all, holder, request);
  joining::renew_reply reply{node, certificate, context_.config.trusted_authorities, {node}};
  reply.key_version = context_.config.key_version;
  spdlog::info("registrar: node_caught_up id={} name={} address={}", node.id, node.name, request.address);
  co_return encoded_response(reply);
}

} // namespace troupe::actors::join
