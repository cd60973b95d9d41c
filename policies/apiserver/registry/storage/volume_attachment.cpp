#include "policies/api/schema/equality.hpp"
#include "policies/api/views/storage_v1.hpp"
#include "policies/apiserver/fields/storage_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/apiserver/registry/resource/device.hpp"

namespace troupe::policies::kinds {

namespace {

void check_volume_error(report& out, const storagev1::volume_error_field& error) {
  constexpr std::size_t bytes_max = 1024, bytes_reported = std::size_t{256} * 1024;
  if ((*error.message()).size() > bytes_max) out.too_long(error.message(), bytes_reported);
  if (*error.error_code() < 0) out.invalid(error.error_code(), "must be between 0 and 2147483647, inclusive");
}

void check_volume_attachment(report& out, const json::object& body) {
  const auto spec = storagev1::volume_attachment_field(body).spec();
  check_driver_name(out, spec.attacher(), *spec.attacher());
  const auto name = spec.source().persistent_volume_name();
  const bool named = name.raw() && name.raw()->is_string(), inlined = spec.source().inline_volume_spec().if_object();
  constexpr std::string_view one = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  if (!named && !inlined) out.required(spec.source(), one);
  if (named && inlined) out.forbidden(spec.source(), one);
  if (named && !inlined) check_required(out, name, "must specify non empty persistentVolumeName");
  check_format(out, spec.node_name(), is_dns_subdomain);
  if (named) check_format(out, name, is_dns_subdomain);
}

void check_volume_attachment_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal_at(schema::builtin_type("storage.v1.VolumeAttachment"), body, old, {"spec"}))
    out.invalid_shown(spec_at, shown(api::find(body, {"spec"})), immutable);
}

void check_volume_attachment_status(report& out, const json::object& body, const json::object&) {
  constexpr std::size_t bytes_max = std::size_t{256} * 1024;
  const auto status = storagev1::volume_attachment_field(body).status();
  std::size_t bytes = 0;
  for (const auto [key, value] : api::string_map(status.attachment_metadata().if_object()))
    bytes += key.size() + value.size();
  if (bytes > bytes_max) out.too_long(status.attachment_metadata(), bytes_max);
  check_volume_error(out, status.attach_error());
  check_volume_error(out, status.detach_error());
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
