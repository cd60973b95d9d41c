#include "actors/cluster/settings/records.hpp"
#include "actors/cluster/join/replica_survey.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "net/discovery/secret.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::cluster {

namespace {

std::string settings_report_key(std::uint64_t node) {
  return fmt::format("{}hosts/{}", stored_settings::store_prefix, node);
}

error_or<api::json::object> open_settings_record(const shards::cipher_ptr& cipher,
                                                 const store::mvcc::key_value& record) {
  return shards::object_of(cipher, record).map([](const api::object_ptr& object) {
    return api::json::object(object->body(), api::json::storage_ptr());
  });
}

settings_records decode_settings_records(const join::registrar_context& context,
                                         const store::mvcc::range_response& found) {
  settings_records out{stored_settings::rollout(settings_catalog()), join::read_registry(found)};
  // A host whose record is skipped would lose its seeds.
  if (!out.registry.unreadable.empty()) join::reject(api::internal_error(out.registry.unreadable));
  std::map<std::string, stored_settings::host_report> reports;
  for (const auto& record : found.kvs) {
    if (record->key == policies::cluster::shard_map_key)
      out.shard_map = {policies::cluster::decode_shard_map(*record->value).value(), record->mod_revision};
    if (!record->key.starts_with(stored_settings::store_prefix)) continue;
    out.revisions[record->key] = record->mod_revision;
    const auto document = open_settings_record(context.config.cipher, *record);
    if (record->key != stored_settings::rollout_key) {
      // A host with an unreadable report is listed as pending until its next request replaces the report.
      reports[record->key] = stored_settings::read_report(document.value_or(api::json::object()));
    } else if (auto state = document.and_then(stored_settings::read_rollout)) {
      out.current.state = std::move(*state);
    } else {
      out.unreadable = fmt::format("cannot read {}: {}", record->key, state.error());
    }
  }
  const auto reachable = context.reachable_nodes();
  for (const auto& node : out.registry.records()) {
    if (node.removed) continue;
    const bool is_away = node.has(stored_settings::component::store) && !reachable.contains(node.id);
    out.current.hosts.push_back({node.id, node.name, node.components(), is_away});
    if (const auto report = reports.find(settings_report_key(node.id)); report != reports.end())
      out.current.hosts.back().report = report->second;
  }
  return out;
}

/// Whether a host with the store could get its turn to restart now.
bool is_store_restart_due(const stored_settings::rollout& current) {
  if (current.state.holder != 0 || std::ranges::any_of(current.hosts, &stored_settings::member_host::store_is_away))
    return false;
  return std::ranges::any_of(current.hosts, [&](const stored_settings::member_host& host) {
    return host.components.has(stored_settings::component::store) && host.report && !current.is_current(host);
  });
}

/// The token stays until the rollout has ended, because a reverted rollout still needs it.
void erase_former_discovery_token(store::mvcc::txn_request& txn, const settings_records& before,
                                  const stored_settings::rollout& next) {
  if (next.state.stable == before.current.state.stable) return;
  const std::string name = stored_settings::discovery_setting;
  const std::string secret = next.merged(before.current.state.stable)[name];
  const auto keys = net::discovery::parse_secret(secret);
  if (!keys || next.merged(next.state.stable)[name] == secret) return;
  const bool is_in_use = std::ranges::any_of(next.hosts, [&](const stored_settings::member_host& host) {
    return host.components.has(stored_settings::component::apiserver) && host.report &&
           host.report->overrides.contains(name) &&
           host.report->overrides.at(name) == stored_settings::digest_of(secret);
  });
  const auto token = before.registry.tokens.find(keys->token_id);
  if (!is_in_use && token != before.registry.tokens.end())
    join::erase(txn, policies::joining::token_record_key(token->first), token->second.revision);
}

store::mvcc::txn_request settings_transaction(const join::registrar_config& config, const settings_records& before,
                                              const stored_settings::rollout& next) {
  store::mvcc::txn_request txn;
  const auto* map = &before.shard_map.map;
  const auto put = [&](const std::string& key, const api::json::object& document) {
    if (const auto usable = shards::check_encryption_key(config.cipher, map, "secrets"); !usable)
      join::reject(api::internal_error(usable.error().message()));
    join::replace(txn, key, before.revision_of(key),
                  *shards::value_of(config.cipher, map, "secrets", key, api::json::serialize(document)));
  };
  const auto require = [&](std::string_view key, store::mvcc::revision seen) {
    txn.compares.push_back({{std::string(key), {}},
                            store::mvcc::compare_target::mod_revision,
                            store::mvcc::compare_operator::equal,
                            seen,
                            {}});
  };
  if (next.state != before.current.state || !before.unreadable.empty())
    put(std::string(stored_settings::rollout_key), to_json(next.state));
  erase_former_discovery_token(txn, before, next);
  bool notifies = next.state.revision != before.current.state.revision;
  // After the last upgrade, hosts must send the flags again that could not be stored before.
  for (const auto& host : next.hosts)
    if (host.components.has(stored_settings::component::apiserver) && host.report)
      for (const auto& flag : host.report->overrides)
        notifies |= next.supports(flag.first) && !before.current.supports(flag.first);
  for (std::size_t i = 0; i < next.hosts.size(); ++i) {
    const auto& host = next.hosts[i];
    const auto& known = before.current.hosts[i].report;
    if (!host.report || host.report == known) continue;
    put(settings_report_key(host.id), to_json(*host.report));
    // The owner of a seed keeps a copy of it only while another host uses it.
    notifies |= !known && next.state.revision > 0 && host.components.has(stored_settings::component::apiserver);
  }
  for (const auto& node : before.registry.nodes)
    if (const auto key = settings_report_key(node.value.id); node.value.removed && before.revisions.contains(key))
      join::erase(txn, key, before.revision_of(key));
  if (notifies) {
    const auto* own = before.registry.node(config.node_id);
    if (!own) join::reject(api::service_unavailable("the cluster is starting"));
    auto record = own->value;
    record.settings_stamp = own->revision;
    join::replace_node(txn, record, own->revision);
  }
  require(stored_settings::rollout_key, before.revision_of(stored_settings::rollout_key));
  require(policies::cluster::shard_map_key, before.shard_map.revision); // A rotation must not miss a value.
  return txn;
}

} // namespace

store::mvcc::revision settings_records::revision_of(std::string_view key) const {
  const auto found = revisions.find(key);
  return found == revisions.end() ? 0 : found->second;
}

void erase_settings_report(store::mvcc::txn_request& txn, std::uint64_t node) {
  store::mvcc::delete_range_request report;
  report.keys = {settings_report_key(node), {}};
  txn.success.emplace_back(std::move(report));
}

task<settings_records> read_settings_records(const join::registrar_context& context) {
  if (!context.main_shard) join::reject(api::service_unavailable("the store is not ready"));
  auto range = join::registry_range();
  range.linearizable = true;
  const auto found = co_await context.store_client().range(std::move(range));
  auto records = decode_settings_records(context, *found);
  if (!is_store_restart_due(records.current)) co_return records;
  const auto surveyed = co_await join::survey_replicas(context, records.registry);
  std::set<std::uint64_t> unready;
  for (const auto& shard : surveyed)
    for (const auto& each : shard.replicas)
      if (each.is_member && each.condition != policies::joining::replica_condition::ready) unready.insert(each.node);
  for (auto& host : records.current.hosts)
    host.store_is_away = unready.contains(host.id);
  co_return records;
}

task<bool> save_settings_records(const join::registrar_context& context, const settings_records& before,
                                 const stored_settings::rollout& next) {
  auto txn = settings_transaction(context.config, before, next);
  if (txn.success.empty()) co_return true;
  const join::registry_session session(context);
  co_return co_await session.commit(std::move(txn));
}

task<> require_no_lost_settings(const join::registrar_context& context, std::uint64_t node,
                                policies::cluster::component_set removed) {
  const auto is_affected = [removed](const auto& each) { return removed.has_any(each.second); };
  if (std::ranges::none_of(settings_catalog().host_bound, is_affected)) co_return;
  const auto records = co_await read_settings_records(context);
  if (const auto lost = records.current.lost_flags(node, removed); !lost.empty())
    join::reject(api::bad_request(
        fmt::format("the cluster would lose flags that only {0} has: {1}; restart another host with them, or restart "
                    "{0} without them, and then run this command again",
                    records.registry.name_of(node), lost)));
}

task<> require_settings_support(const join::registrar_context& context, std::string node,
                                policies::cluster::component_set added) {
  if (!added.has_any(settings_catalog().configurable())) co_return;
  const auto records = co_await read_settings_records(context);
  const auto& current = records.current;
  const auto host = std::ranges::find(current.hosts, node, &stored_settings::member_host::name);
  if (host == current.hosts.end() || host->report) co_return;
  for (const auto& each : current.merged(current.state.target()))
    if ((added - host->components).has_any(settings_catalog().of(each.first).needed_by))
      join::reject(api::bad_request(fmt::format(
          "{} runs a release that would ignore the cluster's setting {}; upgrade it first", node, each.first)));
}

} // namespace troupe::actors::cluster
