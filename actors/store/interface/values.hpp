#pragma once
#include "actors/framework/base/message.hpp"
#include "actors/store/interface/messages.hpp"
#include "policies/api/object_pool.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/error.hpp"
#include "storage/encryption/cipher.hpp"
#include <string_view>

/// API objects as values of the store, which may be encrypted. Whoever reads or writes such a value goes through here.
/// Without a cipher, as in a store for tests, nothing is encrypted.
namespace troupe::actors::shards {

using storage::encryption::cipher_ptr;

/// Fails with a sentence if the value cannot be decrypted or decoded. Objects that are kept for long should come from
/// a `pool`.
[[nodiscard]] error_or<api::object_ptr> object_of(const cipher_ptr& with, const store::mvcc::key_value& from,
                                                  api::object_pool* pool = nullptr);

/// Fails if this host lacks the secret of the key that encrypts the type. No other host could read what it writes.
[[nodiscard]] error_or<> check_encryption_key(const cipher_ptr& with, const policies::cluster::shard_map* map,
                                              std::string_view type);

/// What is stored under `key` for an object of that type; `map` may be null where there is no cipher.
[[nodiscard]] store::mvcc::bytes value_of(const cipher_ptr& with, const policies::cluster::shard_map* map,
                                          std::string_view type, std::string_view key, std::string text);

/// A value as it would be written today; null if it is so already. The error is a sentence.
[[nodiscard]] error_or<store::mvcc::bytes> renewed(const cipher_ptr& with, const policies::cluster::shard_map& map,
                                                   std::string_view type, const store::mvcc::key_value& from);

} // namespace troupe::actors::shards
