#pragma once
#include "policies/api/object.hpp"
#include "policies/api/status.hpp"
#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::policies::pipeline {

/// The `shardSelector` of a list or watch, with which the replicas of a controller divide objects among themselves.
/// It selects ranges of the hash of the UID or namespace, and is unrelated to the shards of the store.
class shard_selector {
public:
  /// Parses `shardRange(FIELD, 'START', 'END')` terms that are joined with `||`.
  [[nodiscard]] static api::result<shard_selector> parse(std::string_view input);
  [[nodiscard]] bool matches(const api::object& object) const;
  [[nodiscard]] bool selects_everything() const noexcept { return ranges_.empty(); }

private:
  struct hash_range {
    std::uint64_t first{}, last{};
  };
  std::vector<hash_range> ranges_; ///< Both bounds are inclusive and ascending.
  bool by_namespace_ = false;
};

} // namespace troupe::policies::pipeline
