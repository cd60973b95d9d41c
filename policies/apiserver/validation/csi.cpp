#include "policies/api/list_index.hpp"
#include "policies/api/quantity.hpp"
#include "policies/apiserver/validation/device.hpp"
#include "policies/apiserver/validation/kinds.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/replica_rules.hpp"
#include "policies/apiserver/validation/volume_source.hpp"
#include <set>

/// What drivers of the container storage interface say of themselves, and what is attached where.
namespace troupe::policies::validation {

namespace {

void check_token_requests(report& out, const json::object& spec) {
  auto list = spec_at / "tokenRequests";
  std::set<std::string_view> audiences;
  for_each(api::array_at(spec, {"tokenRequests"}), [&](std::size_t i, const json::object& request) {
    auto at = list[i];
    auto audience = api::string_at(request, {"audience"});
    if (!audiences.insert(audience).second) return out.duplicate(at / "audience", audience);
    if (absent(request, "expirationSeconds")) return;
    auto seconds = api::int_at(request, {"expirationSeconds"});
    if (seconds < 600)
      out.invalid(at / "expirationSeconds", seconds, "may not specify a duration less than 10 minutes");
    if (seconds > std::int64_t{1} << 32)
      out.invalid(at / "expirationSeconds", seconds, "may not specify a duration larger than 2^32 seconds");
  });
}

void check_node_driver(report& out, const field_path& at, const json::object& driver,
                       std::set<std::string_view>& names) {
  constexpr std::size_t id_bytes_max = 256;
  auto name = api::string_at(driver, {"name"}), id = api::string_at(driver, {"nodeID"});
  check_driver_name(out, at / "name", name);
  check_required(out, at, driver, "nodeID");
  if (id.size() > id_bytes_max) out.invalid(at / "nodeID", id, "must be 256 characters or less");
  if (auto* limits = api::object_at(driver, {"allocatable"}))
    check_not_negative(out, at / "allocatable", *limits, "count");
  if (!names.insert(name).second) out.duplicate(at / "name", name);
  std::set<std::string_view> keys;
  for_each_string(api::array_at(driver, {"topologyKeys"}), [&](std::size_t, std::string_view key) {
    if (key.empty()) out.required(at);
    if (!keys.insert(key).second) out.duplicate(at, key);
    out.invalid(at, key, is_qualified_name(key));
  });
}

void check_volume_error(report& out, const field_path& at, const json::object& status, std::string_view name) {
  constexpr std::size_t bytes_max = 1024, bytes_told = 256 * 1024;
  auto* error = api::object_at(status, {name});
  if (!error) return;
  auto error_at = at / name;
  if (api::string_at(*error, {"message"}).size() > bytes_max) out.too_long(error_at / "message", bytes_told);
  if (auto code = api::int_at(*error, {"errorCode"}); code < 0)
    out.invalid(error_at / "errorCode", code, "must be between 0 and 2147483647, inclusive");
}

} // namespace

void check_csi_driver(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  if (absent(spec, "attachRequired")) out.required(spec_at / "attachedRequired");
  for (auto name : {"podInfoOnMount", "storageCapacity"})
    if (absent(spec, name)) out.required(spec_at / name);
  check_optional_one_of(out, spec_at, spec, "fsGroupPolicy", {"File", "None", "ReadWriteOnceWithFSType"});
  check_token_requests(out, spec);
  for_each_string(api::array_at(spec, {"volumeLifecycleModes"}), [&](std::size_t, std::string_view mode) {
    if (mode != "Persistent" && mode != "Ephemeral")
      out.not_supported(spec_at / "volumeLifecycleModes", mode, {"Persistent", "Ephemeral"});
  });
  if (absent(spec, "seLinuxMount")) out.required(spec_at / "seLinuxMount");
  if (auto period = api::int_at(spec, {"nodeAllocatableUpdatePeriodSeconds"}, 10); period < 10)
    out.invalid(spec_at / "nodeAllocatableUpdatePeriodSeconds", period, "must be greater than or equal to 10 seconds");
  auto* requests = api::array_at(spec, {"tokenRequests"});
  if (!absent(spec, "serviceAccountTokenInSecrets") && (!requests || requests->empty()))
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

void check_csi_node(report& out, const json::object& body) {
  auto list = spec_at / "drivers";
  std::set<std::string_view> names;
  for_each(api::array_at(spec_of(body), {"drivers"}),
           [&](std::size_t i, const json::object& driver) { check_node_driver(out, list[i], driver, names); });
}

void check_csi_node_update(report& out, const json::object& body, const json::object& old) {
  // A driver may come, go and say how many volumes it takes; it doesn't change otherwise.
  auto lasting = [](const json::object& driver) {
    auto rest = driver;
    rest.erase("allocatable");
    return json::value(std::move(rest));
  };
  const api::list_index drivers(api::array_at(spec_of(body), {"drivers"}), {"name"});
  for_each(api::array_at(spec_of(old), {"drivers"}), [&](std::size_t, const json::object& before) {
    auto* driver = drivers.find(api::string_at(before, {"name"}));
    if (!driver || out.full()) return;
    auto now = lasting(*driver), was = lasting(before);
    check_immutable(out, spec_at / "drivers", &now, &was);
  });
}

void check_storage_capacity(report& out, const json::object& body) {
  check_label_selector(out, field_path("nodeTopology"), api::object_at(body, {"nodeTopology"}));
  auto name = api::string_at(body, {"storageClassName"});
  out.invalid(field_path("storageClassName"), name, is_dns_subdomain(name));
  if (auto amount = api::quantity::parse(api::string_at(body, {"capacity"}, "0")); amount && amount->negative())
    out.invalid(field_path("capacity"), amount->text(), not_negative);
}

void check_storage_capacity_update(report& out, const json::object& body, const json::object& old) {
  for (std::string_view name : {"nodeTopology", "storageClassName"})
    check_immutable(out, field_path(name), body.if_contains(name), old.if_contains(name));
}

void check_volume_attachment(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto at = spec_at / "source";
  check_driver_name(out, spec_at / "attacher", api::string_at(spec, {"attacher"}));
  auto* volume = api::find(spec, {"source", "persistentVolumeName"});
  const bool named = volume && volume->is_string(), inlined = api::object_at(spec, {"source", "inlineVolumeSpec"});
  constexpr std::string_view one = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  if (!named && !inlined) out.required(at, one);
  if (named && inlined) out.forbidden(at, one);
  auto name = api::string_at(spec, {"source", "persistentVolumeName"});
  if (named && !inlined && name.empty())
    out.required(at / "persistentVolumeName", "must specify non empty persistentVolumeName");
  auto node = api::string_at(spec, {"nodeName"});
  out.invalid(spec_at / "nodeName", node, is_dns_subdomain(node));
  if (named) out.invalid(at / "persistentVolumeName", name, is_dns_subdomain(name));
}

void check_volume_attachment_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, spec_at, body.if_contains("spec"), old.if_contains("spec"));
}

void check_volume_attachment_status(report& out, const json::object& body, const json::object&) {
  constexpr std::size_t bytes_max = 256 * 1024;
  auto* status = api::object_at(body, {"status"});
  if (!status) return;
  std::size_t bytes = 0;
  for_each_member(api::object_at(*status, {"attachmentMetadata"}),
                  [&](std::string_view key, std::string_view value) { bytes += key.size() + value.size(); });
  if (bytes > bytes_max) out.too_long(status_at / "attachmentMetadata", bytes_max);
  for (auto name : {"attachError", "detachError"})
    check_volume_error(out, status_at, *status, name);
}

} // namespace troupe::policies::validation
