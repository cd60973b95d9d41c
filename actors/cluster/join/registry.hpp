#pragma once
#include "actors/store/interface/messages.hpp"
#include "net/certificates/random.hpp"
#include "policies/api/status.hpp"
#include "policies/cluster/interface/join_string.hpp"
#include "policies/cluster/join/token.hpp"
#include "policies/framework/node_record.hpp"
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace troupe::actors::join {

/// The cluster's own part of the store, as one read showed it: who is a member, which tokens there are, and which key a
/// node joined with. Whatever changes it compares the revisions from here, so that of two changes one starts again.
struct registry {
  template <class T> struct entry {
    T value{};
    store::mvcc::revision revision = 0; ///< 0: not there
  };
  std::vector<entry<policies::cluster::node_record>> nodes;          ///< by id
  std::map<std::string, entry<policies::joining::token_record>> tokens;
  std::map<std::string, entry<std::uint64_t>> joined;                ///< node id by the hash of its first key
  entry<std::uint64_t> last_id;                                      ///< the highest one given
  entry<std::uint32_t> wanted_voters{3, 0};                          ///< of the store
  entry<std::string> component_moves{};                              ///< See `component_moves_key`.
  bool encrypted = false; ///< the store has values that programs without encryption can't read
  bool has_placed_shards = false; ///< Releases without placement cannot read the shard map.
  bool needs_keyring = false;     ///< Releases without key rotation cannot read the shard map.
  std::string encryption_key;     ///< The ID of the key for new values, or empty
  std::string unreadable;         ///< Describes a node record or shard map that cannot be decoded, if any

  /// Fails for a control-plane node whose release cannot read the shard map.
  [[nodiscard]] api::result<void> check_release(const policies::cluster::node_record& node) const;
  [[nodiscard]] std::vector<policies::cluster::node_record> records() const;
  [[nodiscard]] const entry<policies::cluster::node_record>* node(std::uint64_t id) const;
  /// Returns an empty string for an unknown node.
  [[nodiscard]] std::string name_of(std::uint64_t id) const { return node(id) ? node(id)->value.name : std::string(); }
  /// The node of that name, unless it was taken out.
  [[nodiscard]] const entry<policies::cluster::node_record>* member(const std::string& name) const;
};

/// Everything below this prefix.
[[nodiscard]] store::mvcc::range_request registry_range();
/// What cannot be read is left out. Check `unreadable` before you conclude that a node does not exist.
[[nodiscard]] registry read_registry(const store::mvcc::range_response& found);

/// At most 16 API servers of control-plane nodes. That of the node `own` comes first: it is the one that whoever asks
/// can reach.
[[nodiscard]] std::vector<policies::joining::address>
api_addresses(const std::vector<policies::cluster::node_record>& nodes, std::uint64_t own);
/// 128 random bits, base64url.
[[nodiscard]] std::string random_secret(const net::certificates::random_source& random);
/// The record of a token with that secret, which is not in it; for workers, any number, without an end.
[[nodiscard]] policies::joining::token_record new_token(const std::string& id, const std::string& secret,
                                                        const net::certificates::random_source& random);

[[nodiscard]] std::string joined_key(std::string_view key_hash);

/// Adds to a transaction: the key must still be as it was read (0: must not exist), and gets that value.
void replace(store::mvcc::txn_request& txn, const std::string& key, store::mvcc::revision seen, std::string value);
void replace_node(store::mvcc::txn_request& txn, const policies::cluster::node_record& node,
                  store::mvcc::revision seen);
/// Adds to a transaction: the key must still be as it was read, and goes.
void erase(store::mvcc::txn_request& txn, const std::string& key, store::mvcc::revision seen);
/// Adds to a transaction that no node record may have changed, for a decision that depends on all of them.
void require_unchanged_nodes(store::mvcc::txn_request& txn, const registry& all);

} // namespace troupe::actors::join
