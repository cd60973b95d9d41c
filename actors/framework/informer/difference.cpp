#include "actors/framework/informer/difference.hpp"

namespace troupe::actors::informer {

std::vector<change> difference(const api::object_table& old, const api::object_table& fresh) {
  std::vector<change> out;
  for (const auto& before : old)
    if (const auto after = fresh.find(before->key()); !after || after->uid() != before->uid())
      out.push_back({before, {}});
  for (const auto& after : fresh) {
    const auto before = old.find(after->key());
    if (!before || before->uid() != after->uid())
      out.push_back({{}, after});
    else if (before->revision() != after->revision() || (before->is_partial() && !after->is_partial()))
      out.push_back({before, after});
  }
  return out;
}

} // namespace troupe::actors::informer
