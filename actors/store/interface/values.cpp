#include "actors/store/interface/values.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/text/encoding.hpp"

namespace troupe::actors::shards {

namespace encryption = storage::encryption;
namespace mvcc = store::mvcc;

error_or<api::object_ptr> object_of(const cipher_ptr& with, const mvcc::key_value& from, api::object_pool* pool) {
  const auto parse = [&](std::string_view text) -> error_or<api::object_ptr> {
    auto object = pool ? pool->parse(text, from.mod_revision) : api::object::parse(text, from.mod_revision);
    // The injected bug treats each replacement character as the invalid byte that it stands for.
    if (active(policies::mutations::bug::unreadable_write) && text.find(text::replacement_character) != text.npos)
      object = nullptr;
    if (!object) return tl::make_unexpected(from.key + " can't be decoded as a JSON object");
    return object;
  };
  if (!from.value) return parse("");
  if (!with || encryption::key_of(*from.value).empty()) return parse(*from.value);
  return with->open(from.key, *from.value).and_then(parse);
}

error_or<> check_encryption_key(const cipher_ptr& with, const policies::cluster::shard_map* map,
                                std::string_view type) {
  if (!with || !map || !map->encrypted || !map->encrypted->needs_keyring) return {};
  if (with->is_independent(map->encrypted->key) || policies::cluster::key_for(*map, type).empty()) return {};
  return failure("this API server lacks the current encryption secret; copy pki/ca.key from another API "
                 "server host and restart it, or restore a backup");
}

mvcc::bytes value_of(const cipher_ptr& with, const policies::cluster::shard_map* map, std::string_view type,
                     std::string_view key, std::string text) {
  auto id = with && map ? policies::cluster::key_for(*map, type) : std::string_view();
  return mvcc::make_bytes(id.empty() ? std::move(text) : with->seal(id, key, text));
}

error_or<mvcc::bytes> renewed(const cipher_ptr& with, const policies::cluster::shard_map& map, std::string_view type,
                              const mvcc::key_value& from) {
  auto now = encryption::key_of(*from.value);
  if (now == policies::cluster::key_for(map, type)) return nullptr;
  if (auto usable = check_encryption_key(with, &map, type); !usable) return tl::make_unexpected(usable.error());
  if (now.empty()) return value_of(with, &map, type, from.key, *from.value);
  auto plain = with->open(from.key, *from.value);
  if (!plain) return tl::make_unexpected(plain.error());
  return value_of(with, &map, type, from.key, std::move(*plain));
}

} // namespace troupe::actors::shards
