#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/fields/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_csi_driver(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_absent(*spec, "attachRequired", true);
  for (auto name : {"podInfoOnMount", "storageCapacity", "requiresRepublish", "seLinuxMount"})
    fill_absent(*spec, name, false);
  fill_absent(*spec, "fsGroupPolicy", "ReadWriteOnceWithFSType");
  if (!has_items(*spec, {"volumeLifecycleModes"})) (*spec)["volumeLifecycleModes"] = json::array{"Persistent"};
}

void check_token_requests(report& out, const storagev1::csi_driver_spec_field& spec) {
  std::set<std::string_view> audiences;
  for (const auto& request : spec.token_requests()) {
    if (!audiences.insert(*request.audience()).second)
      out.duplicate(request.audience());
    else if (const auto seconds = request.expiration_seconds(); seconds.is_set())
      check_token_lifetime(out, seconds, *seconds);
  }
}

void check_csi_driver(report& out, const json::object& body) {
  const auto spec = storagev1::csi_driver_field(body).spec();
  if (!spec.attach_required().is_set()) out.required(spec / "attachedRequired");
  for (const auto& field : {spec.pod_info_on_mount(), spec.storage_capacity()})
    if (!field.is_set()) out.required(field);
  check_optional_one_of(out, spec.fs_group_policy(), {"File", "None", "ReadWriteOnceWithFSType"});
  check_token_requests(out, spec);
  for (const auto& mode : spec.volume_lifecycle_modes())
    check_supported(out, spec.volume_lifecycle_modes(), *mode, {"Persistent", "Ephemeral"});
  if (!spec.se_linux_mount().is_set()) out.required(spec.se_linux_mount());
  if (const auto period = spec.node_allocatable_update_period_seconds(); period.value_or(10) < 10)
    out.invalid(period, "must be greater than or equal to 10 seconds");
  if (const auto field = spec.service_account_token_in_secrets(); field.is_set() && spec.token_requests().empty())
    out.invalid(field, field.raw(), "serviceAccountTokenInSecrets is set but no tokenRequests are specified");
}

void check_csi_driver_update(report& out, const json::object& body, const json::object& old) {
  const auto spec = storagev1::csi_driver_field(body).spec(), before = storagev1::csi_driver_field(old).spec();
  check_immutable(out, spec / "attachedRequired", spec.attach_required().raw(), before.attach_required().raw());
  check_immutable(out, spec.volume_lifecycle_modes(), before.volume_lifecycle_modes());
}

json::value audiences(const row& r) {
  auto* requests = array_at(r.body, {"spec", "tokenRequests"});
  if (!requests) return "<unset>";
  std::vector<std::string_view> out;
  for (auto& request : *requests)
    out.push_back(string_at(request, {"audience"}));
  return json::value(fmt::format("{}", fmt::join(out, ",")));
}

json::value lifecycle_modes(const row& r) {
  const auto modes = storagev1::csi_driver(r.body).spec().volume_lifecycle_modes();
  return json::value(modes.empty() ? "<none>" : text::join(modes, ","));
}

constexpr column driver_columns[] = {
    name_column,
    {"AttachRequired", "boolean", "", 0, "Whether volumes are attached to a node first.",
     cell([](storagev1::csi_driver driver) { return driver.spec().attach_required().value_or(true); })},
    {"PodInfoOnMount", "boolean", "", 0, "Whether the driver receives pod information on mount.",
     cell([](storagev1::csi_driver driver) { return driver.spec().pod_info_on_mount().value_or(false); })},
    {"StorageCapacity", "boolean", "", 0, "Whether the scheduler considers the driver's capacity.",
     cell([](storagev1::csi_driver driver) { return driver.spec().storage_capacity().value_or(false); })},
    {"TokenRequests", "string", "", 0, "Audiences of the tokens that the driver gets.", audiences},
    {"RequiresRepublish", "boolean", "", 0, "Whether volumes are republished periodically.",
     cell([](storagev1::csi_driver driver) { return driver.spec().requires_republish().value_or(false); })},
    {"Modes", "string", "", 0, "Volume lifecycle modes that the driver supports.", lifecycle_modes},
    age_column,
};

} // namespace

kind csi_driver_kind() {
  return {.defaults = set_csi_driver,
          .valid = {.always = check_csi_driver, .update = check_csi_driver_update},
          .columns = table_columns<driver_columns>};
}

} // namespace troupe::policies::kinds
