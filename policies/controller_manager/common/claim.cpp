#include "policies/controller_manager/common/claim.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::policies::controllers {

using mutations::bug;

std::vector<api::object_ptr> owned_and_orphans(const api::object_table& table, const api::object& owner) {
  auto out = table.controlled_by(owner.ns(), owner.uid());
  std::ranges::move(table.without_controller(owner.ns()), std::back_inserter(out));
  return out;
}

claims claim(const claimant& who, const api::group_resource& type, const api::label_selector& selector,
             const std::vector<api::object_ptr>& candidates) {
  claims out;
  bool leaving = who.owner.deleting();
  for (auto& candidate : candidates) {
    bool selected = selector.matches(candidate->labels());
    const auto controller = controller_of(*candidate);
    bool own = controller && controller.uid() == who.owner.uid();
    if (controller && !own && !active(bug::foreign_adoption)) continue;
    if (own) {
      if (selected) {
        out.owned.push_back(candidate);
      } else if (!leaving) {
        auto body = editable(*candidate);
        drop_owner(body, who.owner.uid());
        out.changes.push_back(update(type, std::move(body)));
      }
    } else if (selected && !leaving && !candidate->deleting()) {
      auto body = editable(*candidate);
      if (controller) drop_owner(body, controller.uid());
      add_owner(body, controller_reference(who.owner, who.api_version, who.kind));
      out.changes.push_back(update(type, std::move(body)));
      out.owned.push_back(candidate);
    }
  }
  return out;
}

} // namespace troupe::policies::controllers
