#include "actors/apiserver/handlers/view.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/apiserver/admission/chain.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include <algorithm>
#include <set>

namespace troupe::actors::apiserver {

const std::vector<api::group_resource>& admission_view::types() {
  static const std::vector<api::group_resource> all = [] {
    std::set<api::group_resource> wanted{quota_type};
    for (auto& step : policies::admission::chain())
      wanted.insert(step.types.begin(), step.types.end());
    return std::vector<api::group_resource>(wanted.begin(), wanted.end());
  }();
  return all;
}

bool admission_view::follows(const api::group_resource& type) {
  return std::find(types().begin(), types().end(), type) != types().end();
}

void admission_view::apply(const informer::update& update) {
  auto& table = tables_[update.type];
  if (update.type == quota_type) has_quotas_ = true;
  if (update.type.resource == "limitranges") has_limit_ranges_ = true;
  // What this worker read or wrote itself may be newer than what the informer tells.
  std::vector<api::object_ptr> newer;
  for (auto& c : update.changes)
    if (auto have = c.after ? table.find(c.after->key()) : nullptr; have && have->revision() > c.after->revision())
      newer.push_back(std::move(have));
  informer::apply_changes(table, update);
  for (auto& object : newer) table.put(std::move(object));
  // An informer that lists again does not report an object that was created and deleted in between.
  std::erase_if(read_directly_[update.type], [&](const api::object_key& key) {
    if (const auto have = table.find(key); have && have->revision() > update.revision) return false;
    if (update.all && !update.all->find(key)) table.erase(key);
    return true;
  });
}

void admission_view::put(const api::group_resource& type, api::object_ptr object) {
  read_directly_[type].insert(object->key());
  tables_[type].put(std::move(object));
}

void admission_view::forget(const api::group_resource& type, const api::object_key& key) { tables_[type].erase(key); }

api::object_ptr admission_view::find(const api::group_resource& type, const api::object_key& key) const {
  auto table = tables_.find(type);
  return table == tables_.end() ? nullptr : table->second.find(key);
}

std::vector<api::object_ptr> admission_view::list(const api::group_resource& type, std::string_view ns) const {
  auto table = tables_.find(type);
  if (table == tables_.end()) return {};
  if (!ns.empty()) return table->second.in_namespace(ns);
  return {table->second.begin(), table->second.end()};
}

} // namespace troupe::actors::apiserver
