#include "tools/chaos/store_mirror.hpp"
#include <fmt/format.h>
#include <limits>

namespace troupe::tools::chaos {

store_mirror::store_mirror(std::vector<shard_history> shards) : histories_(std::move(shards)) { load_shard_map(); }

std::int64_t store_mirror::revision(std::uint32_t shard) const {
  const auto& changes = history(shard).all();
  return changes.empty() ? 0 : changes.back().at;
}

const policies::chaos::change* store_mirror::last(const std::string& key) const {
  const policies::chaos::change* newest = nullptr;
  for (const auto& shard : histories_)
    if (const auto* found = shard.last(key); found && (!newest || found->at > newest->at)) newest = found;
  return newest;
}

void store_mirror::load_shard_map() {
  const auto* current = history().last(std::string(policies::cluster::shard_map_key));
  if (!current || !current->value) return;
  map_ = policies::cluster::decode_shard_map(*current->value).value();
  for (const auto& [type, location] : map_.types)
    arrivals_[location.shard] = std::max(arrivals_[location.shard], location.since);
  for (const auto& [shard, arrival] : arrivals_)
    history(shard).allow_gaps(arrival);
  for (const auto& move : map_.moves)
    history(move.to).allow_gaps(std::numeric_limits<std::int64_t>::max());
}

const api::json::object* store_mirror::document(const std::string& key, const std::string* text) const {
  if (!text) return nullptr;
  auto& [from, value] = documents_[key];
  if (std::exchange(from, text) != text) value = api::parse_or_null(*text);
  return value.if_object();
}

const api::json::object* store_mirror::stored(std::string_view type, std::string_view name) const {
  const auto* found = last(fmt::format("/registry/{}/default/{}", type, name));
  return found ? document(found->key, found->value.get()) : nullptr;
}

std::vector<const api::json::object*> store_mirror::objects(const std::string& type) const {
  std::vector<const api::json::object*> out;
  for (const auto* change : history().below("/registry/" + type + "/"))
    if (const auto* object = document(change->key, change->value.get())) out.push_back(object);
  return out;
}

} // namespace troupe::tools::chaos
