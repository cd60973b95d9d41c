#pragma once
#include "storage/engine/engine.hpp"
#include "storage/mvcc/keys.hpp"

namespace troupe::storage::mvcc {

/// The version of a key that counts at some revision.
struct stored_version {
  std::string_view prefix; ///< `version_prefix` of its key
  version_at at;
  version_record record;
};

/// Moves from `current` to the first version of the next key. For a few small versions, steps are faster than a seek.
/// Otherwise they are much slower: one step reads all deleted versions that RocksDB has not dropped yet.
inline void leave_key(engine::cursor& cursor, const std::string& prefix, const version_record& current) {
  constexpr int steps_max = 4, few_versions = 16;
  constexpr std::size_t small_bytes = 32 << 10;
  const bool has_few = !current.removal && current.version <= few_versions;
  for (int i = 0; has_few && i < steps_max && cursor.value().size() <= small_bytes; ++i) {
    cursor.next();
    if (!cursor.valid() || !cursor.key().starts_with(prefix)) return;
  }
  cursor.seek(after_versions(prefix));
}

/// Shows `visit` in their order the keys that exist at revision `at`, until it answers false. `cursor` walks over
/// family kv; `from` is a `version_prefix` or a `version_key`, or empty.
template <class Visit>
result<void> walk_keys(engine::cursor& cursor, std::string_view from, revision at, const Visit& visit,
                       bool single_key = false) {
  auto broken = [](std::string why) { return failure(error{errc::storage, std::move(why)}); };
  std::string prefix;
  for (cursor.seek(from); cursor.valid();) {
    auto stored = parse_version(cursor.key());
    if (!stored) return broken("a version key cannot be decoded");
    prefix = stored->prefix;
    if (stored->at.main > at) {
      cursor.seek(version_key(prefix, {at, newest_sub}));
      continue;
    }
    auto record = decode_record(cursor.value());
    if (!record) return broken("a version cannot be decoded");
    if (!record->removal && !visit(stored_version{prefix, stored->at, *record})) return {};
    if (single_key) return {};
    leave_key(cursor, prefix, *record);
  }
  if (auto ok = cursor.status(); !ok) return broken(ok.error().text());
  return {};
}

} // namespace troupe::storage::mvcc
