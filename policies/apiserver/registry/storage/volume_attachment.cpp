#include "policies/api/schema/equality.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/registry/resource/device.hpp"

namespace troupe::policies::kinds {

namespace {

void check_volume_error(report& out, const field_path& at, const json::object& status, std::string_view name) {
  constexpr std::size_t bytes_max = 1024, bytes_told = std::size_t{256} * 1024;
  auto* error = api::object_at(status, {name});
  if (!error) return;
  auto error_at = at / name;
  if (api::string_at(*error, {"message"}).size() > bytes_max) out.too_long(error_at / "message", bytes_told);
  if (auto code = api::int_at(*error, {"errorCode"}); code < 0)
    out.invalid(error_at / "errorCode", code, "must be between 0 and 2147483647, inclusive");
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
  if (!schema::equal_at(schema::builtin_type("storage.v1.VolumeAttachment"), body, old, {"spec"}))
    out.invalid_shown(spec_at, shown(api::find(body, {"spec"})), immutable);
}

void check_volume_attachment_status(report& out, const json::object& body, const json::object&) {
  constexpr std::size_t bytes_max = std::size_t{256} * 1024;
  auto* status = api::object_at(body, {"status"});
  if (!status) return;
  std::size_t bytes = 0;
  for (const auto [key, value] : api::string_map(api::object_at(*status, {"attachmentMetadata"})))
    bytes += key.size() + value.size();
  if (bytes > bytes_max) out.too_long(status_at / "attachmentMetadata", bytes_max);
  for (auto name : {"attachError", "detachError"})
    check_volume_error(out, status_at, *status, name);
}

constexpr column attachment_columns[] = {
    name_column,
    {"Attacher", "string", "name", 0, "Driver that attaches the volume.",
     cell([](storagev1::volume_attachment attachment) { return attachment.spec().attacher(); })},
    {"PV", "string", "", 0, "Volume.", cell([](storagev1::volume_attachment attachment) {
       return attachment.spec().source().persistent_volume_name().value_or("");
     })},
    {"Node", "string", "", 0, "Node to which it is attached.",
     cell([](storagev1::volume_attachment attachment) { return attachment.spec().node_name(); })},
    {"Attached", "boolean", "", 0, "Whether it is attached.",
     cell([](storagev1::volume_attachment attachment) { return attachment.status().attached(); })},
    age_column,
};

} // namespace

kind volume_attachment_kind() {
  return {.valid = {.always = check_volume_attachment,
                    .update = check_volume_attachment_update,
                    .status = check_volume_attachment_status},
          .prepare = {.update = keep_metadata_in_subresource},
          .columns = table_columns<attachment_columns>};
}

} // namespace troupe::policies::kinds
