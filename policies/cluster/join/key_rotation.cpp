#include "policies/cluster/join/key_rotation.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

// `ca.crt` lists the trusted CAs, and the first one signs. After the private key, `ca.key` can have a PEM block of the
// type `TROUPE KEYRING`, which contains a JSON object. Join responses and backups carry the whole file.
//
//   format
//       1
//   version, step
//       The version of the keys, and the rotation step that created it. Hosts without `ca.key` keep both in
//       `pki/version`.
//   otherAuthorityKey, otherServiceAccountKey
//       During a rotation, the key that is trusted but does not sign
//   crossCertificates
//       Each CA's certificate from its predecessor, newest first
//   successions
//       The same for the last 32 rotations, also from a CA with a path length limit. `GET ca` returns them.
//   canceled
//       Whether the step is part of a cancellation
//   encryptionSecrets
//       The secrets for the store, oldest first. Old ones stay, so that old backups remain readable.
//   formerEncryptionRoots
//       The HKDF pseudorandom key of each former CA key
//
// A node first writes the content of `ca.crt`, `ca.key` and `sa.key` to `ca.key.next`, so that it can complete their
// replacement after a crash.
//
// Private keys never enter the store. The `keys` object in each node record has the version that the node is `running`
// and the one that is `wanted`. Each of the `rotation_steps` uses these requests under /troupe/v1/:
//
// 1. `POST keys` with `step`, and with the current version as `after`, tells the responding host to create the next
//    version.
// 2. Each `POST keys` with an empty object sets `wanted` for the nodes that go next, and `deferred` for offline
//    workers.
// 3. Such a node sends `renew` with `oldestKeys` to each API server until one has that version. It saves and loads the
//    response.
// 4. It reports `keyVersion` in another `renew`.
//
// A node sets `keyRotation` in `join` and `renew` if its release supports this. It also sets `reloadsKeys` (`reloads`
// in its record) if it needs no restart and can catch up.
//
// The step `cancel` creates a version with the step `drop` after `add`, or with another `use` after `use`. The request
// for the following `drop` must set `canceled`. With `revoke`, `drop-ca` marks the deferred workers as `revoked`.
//
// A worker that the API servers reject reads `GET ca`, and follows the `successions` from a CA that it trusts to the
// current one. It then verifies the server with that CA and sends `catch-up`, with a signing request for the key that
// the cluster has recorded.

namespace troupe::policies::joining {

namespace {

using cluster::component;
using cluster::node_record;

template <class Predicate> std::string names_where(const std::vector<node_record>& nodes, Predicate matches) {
  std::vector<std::string> names;
  for (const auto& node : nodes)
    if (!node.removed && matches(node)) names.push_back(node.name);
  return fmt::format("{}", fmt::join(names, ", "));
}

api::result<void> check_rotation_support(const std::vector<node_record>& nodes) {
  const auto older = names_where(nodes, [](const node_record& node) { return !node.keys; });
  if (older.empty()) return {};
  return api::failure(api::bad_request("these nodes run a release without key rotation; upgrade them first: " + older));
}

cluster::key_status key_status_of(const node_record& node) { return node.keys.value_or(cluster::key_status{}); }

bool is_affected(const node_record& node, const rotation_step& step) {
  if (node.removed) return false;
  // A kubelet forgets the tokens that it has accepted, if that costs no restart.
  return step.affects_all_nodes || node.has(component::apiserver) ||
         (step.action == key_action::drop && key_status_of(node).reloads);
}

node_record wanting(node_record node, const cluster::key_version& version) {
  auto keys = key_status_of(node);
  keys.wanted = version;
  keys.creates = keys.deferred = false;
  node.keys = keys;
  return node;
}

api::result<node_record> creating(const std::vector<node_record>& nodes, std::uint64_t creator,
                                  const rotation_step& step, std::int64_t now_seconds) {
  const auto found = std::ranges::find(nodes, creator, &node_record::id);
  if (found == nodes.end() || !found->has(component::apiserver))
    return api::failure(api::service_unavailable("this node is not recorded as an API server host"));
  const auto current = rollout_of(nodes).version;
  auto record = *found;
  // The time keeps version numbers unique after the restore of an older backup.
  const cluster::key_version next{std::max(current.number + 1, now_seconds), std::string(step.name)};
  record.keys = cluster::key_status{current, next, true, key_status_of(record).reloads};
  return record;
}

/// Returns the records of the pending nodes that are offline, and without which the rotation can continue.
std::vector<node_record> deferrals(const std::vector<node_record>& nodes, const key_rollout& rollout,
                                   const rollout_options& options) {
  const auto& step = *find_step(rollout.version.step);
  const bool locks_out = step.key == key_kind::authority && step.action != key_action::drop;
  const bool servers_support_catch_up = servers_reload_keys(nodes);
  std::vector<node_record> out;
  for (const auto& node : rollout.pending) {
    auto keys = key_status_of(node);
    if (!options.offline.contains(node.id) || (keys.creates && keys.wanted == rollout.version)) continue;
    // A control-plane node may only miss the removal of a key that was abandoned.
    if (node.control_plane && !(options.canceled && step.action == key_action::drop)) continue;
    if (!node.control_plane && rollout.pending.front().control_plane) continue;
    if (locks_out && !keys.revoked && !(keys.reloads && servers_support_catch_up)) {
      if (!options.revoke) continue;
      keys.revoked = true;
    }
    keys.wanted = rollout.version;
    keys.creates = false;
    keys.deferred = true;
    out.emplace_back(node).keys = keys;
  }
  return out;
}

} // namespace

const rotation_step* find_step(std::string_view name) {
  const auto* found = std::ranges::find(rotation_steps, name, &rotation_step::name);
  return found == rotation_steps.end() ? nullptr : found;
}

const rotation_step* step_after(std::string_view name) {
  const auto* step = find_step(name);
  return step == nullptr || step == &rotation_steps.back() || step[1].key != step->key ? nullptr : step + 1;
}

const rotation_step* step_undoing(std::string_view name) {
  const auto* next = step_after(name);
  if (next == nullptr) return nullptr;
  return next->action == key_action::use ? step_after(next->name) : find_step(name);
}

std::string_view key_name(key_kind key) {
  if (key == key_kind::authority) return "ca";
  return key == key_kind::service_account ? "service-account-key" : "encryption-key";
}

key_rollout rollout_of(const std::vector<node_record>& nodes) {
  key_rollout out;
  for (const auto& node : nodes) {
    if (!node.has(component::apiserver) || !node.keys) continue;
    if (node.keys->running.number > out.version.number) out.version = node.keys->running;
    if (node.keys->creates && node.keys->wanted.number > out.version.number) out.version = node.keys->wanted;
  }
  const auto* step = find_step(out.version.step);
  if (step == nullptr) return out;
  for (const auto& node : nodes) {
    const auto keys = key_status_of(node);
    if (is_affected(node, *step) && keys.running.number < out.version.number &&
        !(keys.deferred && keys.wanted == out.version))
      out.pending.push_back(node);
  }
  // API servers come first, because they issue the certificates and tokens of the other nodes.
  std::ranges::stable_sort(out.pending, {}, [](const node_record& node) {
    return std::pair(!node.has(component::apiserver), !node.control_plane);
  });
  return out;
}

api::result<node_record> begin_step(const std::vector<node_record>& nodes, std::uint64_t creator,
                                    const rotation_step& step, std::int64_t now_seconds) {
  if (const auto supported = check_rotation_support(nodes); !supported) return api::failure(supported.error());
  const auto rollout = rollout_of(nodes);
  const auto* previous = find_step(rollout.version.step);
  const auto* due = step_after(rollout.version.step);
  if (previous != nullptr && (!rollout.pending.empty() || (due != nullptr && due != &step)))
    return api::failure(
        api::bad_request(fmt::format("another rotation is in progress; finish it with 'troupe rotate {}', or run "
                                     "'troupe rotate cancel'",
                                     key_name(previous->key))));
  if (due == nullptr && step.action != key_action::add)
    return api::failure(api::bad_request(fmt::format("no rotation is waiting for the step {}", step.name)));
  return creating(nodes, creator, step, now_seconds);
}

api::result<node_record> begin_cancellation(const std::vector<node_record>& nodes, std::uint64_t creator,
                                            std::int64_t now_seconds) {
  const auto current = rollout_of(nodes).version;
  const auto* step = step_undoing(current.step);
  if (step == nullptr) return api::failure(api::bad_request("no rotation can be canceled; see 'troupe rotate status'"));
  const auto own = std::ranges::find(nodes, creator, &node_record::id);
  if (own != nodes.end() && key_status_of(*own).running.number < current.number)
    return key_status_of(*own).wanted == current ? *own : wanting(*own, current);
  return creating(nodes, creator, *step, now_seconds);
}

api::result<std::vector<node_record>> next_updates(const std::vector<node_record>& nodes,
                                                   const rollout_options& options) {
  auto rollout = rollout_of(nodes);
  auto& pending = rollout.pending;
  if (pending.empty()) return pending;
  if (const auto supported = check_rotation_support(pending); !supported) return api::failure(supported.error());
  if (auto deferred = deferrals(nodes, rollout, options); !deferred.empty()) return deferred;
  // Workers go in batches, because each one requests new tokens for its pods.
  constexpr std::size_t batches = 10, reloading_batch_min = 10;
  const bool control_plane = pending.front().control_plane;
  const bool restarts = std::ranges::any_of(pending, [](const auto& node) { return !key_status_of(node).reloads; });
  const auto at_once = control_plane ? 1 : std::max(restarts ? 1 : reloading_batch_min, nodes.size() / batches);
  const auto updating =
      std::erase_if(pending, [&](const node_record& node) { return key_status_of(node).wanted == rollout.version; });
  pending.resize(std::min(pending.size(), at_once - std::min(at_once, updating)));
  if (control_plane && !pending.empty() && !key_status_of(pending.front()).reloads)
    if (const auto present = check_store_members(nodes, options.reachable); !present)
      return api::failure(present.error());
  for (auto& node : pending)
    node = wanting(node, rollout.version);
  return pending;
}

std::vector<node_record> revoke_deferred(const std::vector<node_record>& nodes) {
  std::vector<node_record> out;
  for (const auto& node : nodes) {
    auto keys = key_status_of(node);
    keys.revoked = true;
    if (is_behind(node) && !node.control_plane) out.emplace_back(node).keys = keys;
  }
  return out;
}

bool servers_reload_keys(const std::vector<node_record>& nodes) {
  return std::ranges::all_of(
      nodes, [](const node_record& node) { return !node.has(component::apiserver) || key_status_of(node).reloads; });
}

bool is_behind(const node_record& node) { return !node.removed && key_status_of(node).deferred; }

bool is_revoked(const node_record& node) { return !node.removed && key_status_of(node).revoked; }

api::result<void> check_catch_up(const node_record& node, std::int64_t served) {
  const auto keys = key_status_of(node);
  if (keys.revoked)
    return api::failure(api::status{revoked_code, "Gone",
                                    "the cluster's CA was revoked while this node was offline, so it must join again"});
  if (node.control_plane)
    return api::failure(api::status{403, "Forbidden",
                                    "a control-plane node cannot catch up with a rotation; remove its store and "
                                    "apiserver components until it has caught up"});
  // An older release drops `reloads` together with `revoked`, so a lost revocation grants nothing.
  if (!keys.deferred || !keys.reloads)
    return api::failure(api::status{409, "Conflict", "no rotation has continued without this node"});
  if (keys.wanted.number > served)
    return api::failure(api::service_unavailable("this API server does not have the new keys yet"));
  return {};
}

api::result<void> check_store_members(const std::vector<node_record>& nodes, const std::set<std::uint64_t>& reachable) {
  const auto missing = names_where(
      nodes, [&](const node_record& node) { return node.has(component::store) && !reachable.contains(node.id); });
  if (missing.empty()) return {};
  return api::failure(api::service_unavailable("these members of the store are unreachable: " + missing));
}

namespace {

namespace json = api::json;

constexpr std::string_view keyring_block = "TROUPE KEYRING";
constexpr std::int64_t keyring_format = 1;

constexpr auto keyring_fields = [](auto& keys, auto field) {
  field.write_only("format", keyring_format);
  field("version", keys.version.number);
  field("step", keys.version.step);
  field("otherAuthorityKey", keys.other_authority_key);
  field("otherServiceAccountKey", keys.other_service_account_key);
  field("crossCertificates", keys.cross_certificates);
  field("successions", keys.successions);
  field("canceled", keys.canceled);
};

json::array base64_list(const std::vector<std::string>& secrets) {
  json::array out;
  for (const auto& secret : secrets)
    out.emplace_back(text::encode_base64(secret));
  return out;
}

std::optional<std::vector<std::string>> secrets_at(const json::value& document, std::string_view name) {
  std::vector<std::string> out;
  for (const auto& encoded : api::strings_at(document, {name})) {
    auto secret = text::decode_base64(encoded);
    if (!secret) return std::nullopt;
    out.push_back(std::move(*secret));
  }
  return out;
}

} // namespace

std::string keyring_pem(const keyring& keys) {
  if (keys == keyring{}) return {};
  auto document = api::encode_fields(keys, keyring_fields);
  document["encryptionSecrets"] = base64_list(keys.encryption_secrets);
  document["formerEncryptionRoots"] = base64_list(keys.former_encryption_roots);
  return trust::encode_pem(keyring_block, json::serialize(document));
}

error_or<keyring> find_keyring(std::string_view pem) {
  if (pem.find(keyring_block) == std::string_view::npos) return keyring{};
  const tl::unexpected<error> damaged("its keyring is damaged; copy the file from another API server host");
  const auto blocks = trust::parse_pem(pem);
  const auto block = std::ranges::find(blocks, keyring_block, &trust::pem_block::type);
  if (block == blocks.end()) return damaged;
  boost::system::error_code error;
  const auto document = json::parse(block->der, error);
  if (error) return damaged;
  if (api::int_at(document, {"format"}) != keyring_format)
    return failure("its keyring has a format that this version does not support");
  const auto secrets = secrets_at(document, "encryptionSecrets"), roots = secrets_at(document, "formerEncryptionRoots");
  if (!secrets || !roots) return damaged;
  auto keys = api::decode_fields<keyring>(document, keyring_fields);
  keys.encryption_secrets = *secrets;
  keys.former_encryption_roots = *roots;
  return keys;
}

} // namespace troupe::policies::joining
