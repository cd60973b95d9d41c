#include "actors/cluster/join/registry.hpp"
#include "policies/cluster/join/admission.hpp"
#include "policies/cluster/join/component_move.hpp"
#include "policies/store/interface/autopilot.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

namespace mvcc = store::mvcc;
namespace cluster = policies::cluster;
namespace joining = policies::joining;
namespace certificates = net::certificates;

constexpr std::size_t addresses_max = 16, secret_bytes = 16;

constexpr std::string_view prefix = "/troupe/", joined_prefix = "/troupe/joined/";

std::uint64_t number_in(std::string_view text) { return text::parse_integer<std::uint64_t>(text).value_or(0); }

void require(mvcc::txn_request& txn, const std::string& key, mvcc::revision seen) {
  txn.compares.push_back({{key, {}}, mvcc::compare_target::mod_revision, mvcc::compare_operator::equal, seen, {}});
}

} // namespace

std::string joined_key(std::string_view key_hash) { return std::string(joined_prefix) + std::string(key_hash); }

mvcc::range_request registry_range() {
  mvcc::range_request out;
  out.keys = mvcc::key_range::prefix(prefix);
  out.skip_count = true;
  return out;
}

std::vector<cluster::node_record> registry::records() const {
  std::vector<cluster::node_record> out;
  for (auto& n : nodes)
    out.push_back(n.value);
  return out;
}

const registry::entry<cluster::node_record>* registry::node(std::uint64_t id) const {
  auto at = std::find_if(nodes.begin(), nodes.end(), [&](auto& n) { return n.value.id == id; });
  return at == nodes.end() ? nullptr : &*at;
}

const registry::entry<cluster::node_record>* registry::member(const std::string& name) const {
  auto at = std::find_if(nodes.begin(), nodes.end(), [&](auto& n) { return !n.value.removed && n.value.name == name; });
  return at == nodes.end() ? nullptr : &*at;
}

api::result<void> registry::check_release(const cluster::node_record& node) const {
  std::string feature;
  if (needs_keyring && !node.keys) feature = "encryption keys come from a keyring";
  if (has_placed_shards && !node.placed) feature = "shards are placed on chosen hosts";
  if (!node.control_plane || feature.empty()) return {};
  return api::failure(api::bad_request("troupe on this host is too old for a control-plane node of this cluster, "
                                       "whose " + feature + ": install the version that the cluster runs"));
}

registry read_registry(const mvcc::range_response& found) {
  registry out;
  for (auto& kv : found.kvs) {
    std::string_view key = kv->key, value = kv->value ? std::string_view(*kv->value) : std::string_view();
    if (key.starts_with(cluster::node_records_prefix)) {
      auto record = cluster::decode_node_record(value);
      if (record)
        out.nodes.push_back({std::move(*record), kv->mod_revision});
      else
        out.unreadable = fmt::format("cannot read {}: {}", key, record.error());
    } else if (key.starts_with(joining::token_records_prefix)) {
      auto token = joining::decode_token_record(value);
      auto id = token ? token->id : std::string();
      if (token)
        out.tokens.emplace(std::move(id), registry::entry<joining::token_record>{std::move(*token), kv->mod_revision});
      else
        spdlog::error("registrar: token_refused key={} error=\"{}\"", key, token.error());
    } else if (key.starts_with(joined_prefix)) {
      out.joined.emplace(key.substr(joined_prefix.size()),
                         registry::entry<std::uint64_t>{number_in(value), kv->mod_revision});
    } else if (key == joining::last_id_key) {
      if (!text::parse_integer<std::uint64_t>(value)) out.unreadable = fmt::format("{} is not a number", key);
      out.last_id = {number_in(value), kv->mod_revision};
    } else if (key == cluster::shard_map_key) {
      auto map = cluster::decode_shard_map(value);
      if (!map) out.unreadable = fmt::format("cannot read {}: {}", key, map.error());
      out.encrypted = map && map->encrypted;
      out.needs_keyring = out.encrypted && map->encrypted->needs_keyring;
      if (out.encrypted) out.encryption_key = map->encrypted->key;
      out.has_placed_shards = map && std::ranges::any_of(map->shards, [](auto& s) { return !s.hosts.empty(); });
    } else if (key == joining::component_moves_key) {
      out.component_moves = {std::string(value), kv->mod_revision};
    } else if (key == cluster::wanted_voters_key) {
      out.wanted_voters = {cluster::parse_wanted_voters(value).value_or(out.wanted_voters.value), kv->mod_revision};
    }
  }
  return out;
}

std::vector<joining::address> api_addresses(const std::vector<cluster::node_record>& nodes, std::uint64_t own) {
  std::vector<joining::address> out;
  auto add = [&](bool mine) {
    for (auto& r : nodes)
      if (r.has(cluster::component::apiserver) && r.api_port != 0 && (r.id == own) == mine &&
          out.size() < addresses_max)
        out.push_back({r.address, r.api_port});
  };
  add(true);
  add(false);
  return out;
}

std::string random_secret(const certificates::random_source& random) {
  std::array<std::uint8_t, secret_bytes> bytes{};
  random(bytes);
  return text::encode_base64url({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

joining::token_record new_token(const std::string& id, const std::string& secret,
                                const certificates::random_source& random) {
  joining::token_record out;
  out.id = id;
  out.salt = random_secret(random);
  out.hash = text::sha256_hex(out.salt + secret);
  return out;
}

void replace(mvcc::txn_request& txn, const std::string& key, mvcc::revision seen, std::string value) {
  require(txn, key, seen);
  mvcc::put_request put;
  put.key = key;
  put.value = mvcc::make_bytes(std::move(value));
  txn.success.emplace_back(std::move(put));
}

void replace_node(mvcc::txn_request& txn, const cluster::node_record& node, mvcc::revision seen) {
  replace(txn, cluster::node_record_key(node.id), seen, cluster::encode(node));
}

void require_unchanged_nodes(mvcc::txn_request& txn, const registry& all) {
  mvcc::revision newest = 0;
  for (const auto& node : all.nodes)
    newest = std::max(newest, node.revision);
  txn.compares.push_back({mvcc::key_range::prefix(std::string(cluster::node_records_prefix)),
                          mvcc::compare_target::mod_revision,
                          mvcc::compare_operator::less,
                          newest + 1,
                          {}});
}

void erase(mvcc::txn_request& txn, const std::string& key, mvcc::revision seen) {
  require(txn, key, seen);
  mvcc::delete_range_request gone;
  gone.keys = {key, {}};
  txn.success.emplace_back(std::move(gone));
}

} // namespace troupe::actors::join
