#include "actors/framework/informer/apply.hpp"
#include "policies/text/json_equality.hpp"

namespace troupe::actors::informer {

namespace {

/// Two histories of the store can assign the same revision to different versions of an object.
bool is_same_version(const api::object_ptr& a, const api::object_ptr& b) {
  if (a->revision() != b->revision()) return false;
  return a == b || a->is_partial() != b->is_partial() || text::equal_json(a->resident_fields(), b->resident_fields());
}

} // namespace

void apply(api::object_table& table, const update& u) {
  if (u.all)
    table = *u.all;
  else
    apply_changes(table, u);
}

void apply_changes(api::object_table& table, const update& u) {
  if (u.replace) table.clear();
  for (auto& c : u.changes) {
    if (c.after)
      table.put(c.after);
    else if (c.before)
      table.erase(c.before->key());
  }
}

std::vector<change> removals(const api::object_table& table, const update& list) {
  api::object_table listed;
  apply(listed, list);
  std::vector<change> out;
  for (const auto& before : table)
    if (const auto after = listed.find(before->key()); !after || after->uid() != before->uid())
      out.push_back({before, {}});
  return out;
}

std::vector<change> difference(const api::object_table& old, const api::object_table& fresh) {
  std::vector<change> out;
  for (const auto& before : old)
    if (const auto after = fresh.find(before->key()); !after || after->uid() != before->uid())
      out.push_back({before, {}});
  for (const auto& after : fresh) {
    const auto before = old.find(after->key());
    if (!before || before->uid() != after->uid())
      out.push_back({{}, after});
    else if (!is_same_version(before, after) || (before->is_partial() && !after->is_partial()))
      out.push_back({before, after});
  }
  return out;
}

} // namespace troupe::actors::informer
