#include "policies/controller_manager/stateful_set/stateful_set_history.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/controller_manager/common/template_match.hpp"
#include <algorithm>
#include <iterator>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view content_hash_label = "controller.kubernetes.io/hash";

} // namespace

revision_choice choose_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                                 const api::object_table& revisions, const std::vector<api::object_ptr>& pods) {
  auto& pod_template = appsv1::stateful_set(set).spec().template_().document();
  const auto status = appsv1::stateful_set(set).status();
  auto next = own.empty() ? 1 : number_of_revision(*own.back()) + 1;
  revision_choice out;
  out.collisions = status.collision_count().value_or(0);
  auto newest_first =
      std::ranges::find_if(own.rbegin(), own.rend(), [&](auto& r) { return matches_template(*r, pod_template); });
  if (newest_first == own.rend()) {
    auto draft = draft_revision({set, "apps/v1", "StatefulSet"}, pod_template, content_hash_label, next, out.collisions,
                                revisions, pods);
    out.update = api::object_view(draft.body).name();
    out.collisions = draft.collisions;
    if (!draft.is_there) out.changes.push_back(create(revisions_type, std::move(draft.body)));
  } else {
    out.update = (*newest_first)->name();
    if (newest_first != own.rbegin()) {
      auto body = editable(**newest_first);
      appsv1::controller_revision_editor(body).set_revision(next);
      out.changes.push_back(update(revisions_type, std::move(body)));
    }
  }
  auto before = status.current_revision();
  auto current = std::ranges::find_if(own, [&](auto& r) { return r->name() == before; });
  out.current = current == own.end() ? out.update : std::string(before);
  out.current_template =
      current == own.end() ? json::object(pod_template, json::storage_ptr()) : pod_template_of(**current);
  return out;
}

batch remove_old_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                           const std::set<std::string, std::less<>>& in_use) {
  auto old = own;
  std::erase_if(old, [&](auto& r) { return in_use.contains(r->name()); });
  const auto limit = appsv1::stateful_set(set).spec().revision_history_limit().value_or(10);
  // Validation accepts a negative limit, which keeps all revisions.
  const auto excess = limit < 0 ? 0 : std::ssize(old) - limit;
  batch out;
  for (std::int64_t i = 0; i < excess; ++i) out.push_back(remove(revisions_type, *old[static_cast<std::size_t>(i)]));
  return out;
}

} // namespace troupe::policies::controllers
