#include "policies/api/views/storage_v1.hpp"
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

void check_token_requests(report& out, const json::object& spec) {
  std::set<std::string_view> audiences;
  for (const auto& [at, request] : objects_in(spec_at, spec, "tokenRequests")) {
    auto audience = api::string_at(request, {"audience"});
    if (!audiences.insert(audience).second)
      out.duplicate(at / "audience", audience);
    else if (!absent(request, "expirationSeconds"))
      check_token_lifetime(out, at / "expirationSeconds", api::int_at(request, {"expirationSeconds"}));
  }
}

void check_csi_driver(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  if (absent(spec, "attachRequired")) out.required(spec_at / "attachedRequired");
  for (auto name : {"podInfoOnMount", "storageCapacity"})
    if (absent(spec, name)) out.required(spec_at / name);
  check_optional_one_of(out, spec_at, spec, "fsGroupPolicy", {"File", "None", "ReadWriteOnceWithFSType"});
  check_token_requests(out, spec);
  for (const auto mode : strings_in(api::array_at(spec, {"volumeLifecycleModes"})))
    check_supported(out, spec_at / "volumeLifecycleModes", mode, {"Persistent", "Ephemeral"});
  if (absent(spec, "seLinuxMount")) out.required(spec_at / "seLinuxMount");
  if (auto period = api::int_at(spec, {"nodeAllocatableUpdatePeriodSeconds"}, 10); period < 10)
    out.invalid(spec_at / "nodeAllocatableUpdatePeriodSeconds", period, "must be greater than or equal to 10 seconds");
  if (!absent(spec, "serviceAccountTokenInSecrets") && !has_items(spec, {"tokenRequests"}))
    out.invalid(spec_at / "serviceAccountTokenInSecrets", spec.if_contains("serviceAccountTokenInSecrets"),
                "serviceAccountTokenInSecrets is set but no tokenRequests are specified");
}

void check_csi_driver_update(report& out, const json::object& body, const json::object& old) {
  auto &spec = spec_of(body), &before = spec_of(old);
  check_immutable(out, spec_at / "attachedRequired", spec.if_contains("attachRequired"),
                  before.if_contains("attachRequired"));
  check_immutable(out, spec_at / "volumeLifecycleModes", spec.if_contains("volumeLifecycleModes"),
                  before.if_contains("volumeLifecycleModes"));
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
