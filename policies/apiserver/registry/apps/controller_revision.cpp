#include "policies/api/schema/equality.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/fields/apps_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void check_controller_revision(report& out, const json::object& body) {
  const appsv1::controller_revision_field object(body);
  check_not_negative(out, object.revision());
  if (!object.data().is_set()) out.required(object.data(), "data is mandatory");
}

void check_controller_revision_update(report& out, const json::object& body, const json::object& old) {
  const appsv1::controller_revision_field object(body);
  if (!schema::equal_at(schema::builtin_type("apps.v1.ControllerRevision"), body, old, {"data"}))
    out.invalid_shown(object.data(), shown(object.data().raw()), immutable);
}

json::value controller_cell(const row& r) {
  for (const auto owner : appsv1::controller_revision(r.body).metadata().owner_references()) {
    if (!owner.controller().value_or(false)) continue;
    const auto gvk = api::group_version_kind::parse(owner.api_version(), owner.kind());
    const auto type = text::lower(gvk.group.empty() ? gvk.kind : gvk.kind + "." + gvk.group);
    return json::value(fmt::format("{}/{}", type, owner.name()));
  }
  return "<none>";
}

constexpr column revision_columns[] = {
    name_column,
    {"Controller", "string", "", 0, "Controller that owns the revision.", controller_cell},
    {"Revision", "string", "", 0, "Number of the revision.",
     cell([](appsv1::controller_revision revision) { return revision.revision(); })},
    age_column,
};

} // namespace

kind controller_revision_kind() {
  return {.valid = {.always = check_controller_revision, .update = check_controller_revision_update},
          .columns = table_columns<revision_columns>};
}

} // namespace troupe::policies::kinds
