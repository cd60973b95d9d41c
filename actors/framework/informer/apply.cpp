#include "actors/framework/informer/apply.hpp"

namespace troupe::actors::informer {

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

} // namespace troupe::actors::informer
