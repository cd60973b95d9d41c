#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void check_controller_revision(report& out, const json::object& body) {
  if (auto revision = api::int_at(body, {"revision"}); revision < 0)
    out.invalid(field_path("revision"), revision, not_negative);
  auto* data = body.if_contains("data");
  if (!data || data->is_null()) out.required(field_path("data"), "data is mandatory");
}

void check_controller_revision_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, field_path("data"), body.if_contains("data"), old.if_contains("data"));
}

json::value owner(const row& r) {
  if (auto* owners = array_at(r.body, {"metadata", "ownerReferences"}))
    for (auto& o : *owners) {
      if (!api::bool_at(o, {"controller"})) continue;
      auto gvk = api::group_version_kind::parse(string_at(o, {"apiVersion"}), string_at(o, {"kind"}));
      auto type = gvk.group.empty() ? gvk.kind : gvk.kind + "." + gvk.group;
      return json::value(fmt::format("{}/{}", text::lower(type), string_at(o, {"name"})));
    }
  return "<none>";
}

constexpr column revision_columns[] = {
    name_column,
    {"Controller", "string", "", 0, "Controller that owns the revision.", owner},
    {"Revision", "string", "", 0, "Number of the revision.",
     [](const row& r) -> json::value { return int_at(r.body, {"revision"}); }},
    age_column,
};

} // namespace

kind controller_revision_kind() {
  return {.valid = {.always = check_controller_revision, .update = check_controller_revision_update},
          .columns = table_columns<revision_columns>};
}

} // namespace troupe::policies::kinds
