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

} // namespace troupe::actors::informer
