#pragma once
#include "policies/diagnostics/chaos/history.hpp"
#include "policies/store/interface/shard_map.hpp"

namespace troupe::tools::chaos {

/// The contents of the simulated store, as its members reported them. Reading them does not affect the run.
class store_mirror {
public:
  using shard_history = policies::chaos::store_history;

  explicit store_mirror(std::uint32_t shards) : histories_(shards) {}
  /// Continues with the contents of a restored or rolled back store, in the order of its shards.
  explicit store_mirror(std::vector<shard_history> shards);

  [[nodiscard]] shard_history& history(std::uint32_t shard = 0) { return histories_.at(shard); }
  [[nodiscard]] const shard_history& history(std::uint32_t shard = 0) const { return histories_.at(shard); }
  /// Copies the changes of all shards.
  [[nodiscard]] shard_history merged() const { return shard_history::merge(histories_); }
  [[nodiscard]] std::int64_t revision(std::uint32_t shard = 0) const;
  /// Returns the last change of the key in any shard, or null.
  [[nodiscard]] const policies::chaos::change* last(const std::string& key) const;

  [[nodiscard]] const policies::cluster::shard_map& shard_map() const { return map_; }
  /// Call this after the history of shard 0 has got a new shard map.
  void load_shard_map();

  /// Parses a value of `key` from the history, or returns null if it is not an object. The result is valid until a call
  /// with another value of that key.
  [[nodiscard]] const api::json::object* document(const std::string& key, const std::string* text) const;
  /// Returns the stored object in the namespace "default", or null.
  [[nodiscard]] const api::json::object* stored(std::string_view type, std::string_view name) const;
  /// The type must not have left shard 0.
  [[nodiscard]] std::vector<const api::json::object*> objects(const std::string& type) const;

private:
  std::vector<shard_history> histories_;
  policies::cluster::shard_map map_;
  std::map<std::uint32_t, std::int64_t> arrivals_; ///< The revision of each shard when a type last moved into it
  mutable std::map<std::string, std::pair<const std::string*, api::json::value>> documents_;
};

} // namespace troupe::tools::chaos
