#include "policies/runtime/image.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/json.hpp"
#include "policies/runtime/layer.hpp"
#include <boost/algorithm/string/predicate.hpp>
#include <boost/json.hpp>
#include <algorithm>

namespace troupe::policies::oci {

namespace json = api::json;

namespace {

error_or<json::value> document(std::string_view text, std::string_view what) {
  auto value = api::parse_or_null(text);
  if (!value.is_object()) return failure("the " + std::string(what) + " is not a JSON object");
  // Otherwise the registry's Content-Type would decide which image a digest names.
  if (!api::list_at(value, {"manifests"}).empty() && api::find(value, {"config"}) && api::array_at(value, {"layers"}))
    return failure("the " + std::string(what) + " is ambiguous: it has both manifests and layers");
  return value;
}

/// Go matches JSON keys in any case, and the last match wins. Images from Nix and from scripts rely on that.
const json::value& member_in_any_case(const json::value& parent, std::string_view name) {
  static const json::value none;
  const json::value* found = &none;
  if (auto* members = parent.if_object())
    for (auto& member : *members)
      if (boost::iequals(member.key(), name, std::locale::classic())) found = &member.value();
  return *found;
}

error_or<descriptor> read_descriptor(const json::value& v) {
  descriptor out;
  out.media_type = api::string_at(v, {"mediaType"});
  out.digest = api::string_at(v, {"digest"});
  out.size = static_cast<std::uint64_t>(std::max<std::int64_t>(0, api::int_at(v, {"size"})));
  out.architecture = api::string_at(v, {"platform", "architecture"});
  out.os = api::string_at(v, {"platform", "os"});
  out.variant = api::string_at(v, {"platform", "variant"});
  out.name = api::string_at(v, {"annotations", "io.containerd.image.name"});
  if (out.name.empty()) out.name = api::string_at(v, {"annotations", "org.opencontainers.image.ref.name"});
  if (!is_digest(out.digest)) return failure("a descriptor has no sha256 digest: \"" + out.digest + "\"");
  return out;
}

} // namespace

bool is_index(std::string_view media_type) noexcept {
  return media_type == "application/vnd.oci.image.index.v1+json" ||
         media_type == "application/vnd.docker.distribution.manifest.list.v2+json";
}

error_or<index_document> parse_index(std::string_view text) {
  auto doc = document(text, "image index");
  if (!doc) return tl::unexpected(doc.error());
  index_document out;
  auto* list = api::array_at(*doc, {"manifests"});
  if (!list) return failure("the image index has no manifests");
  for (auto& v : *list) {
    auto d = read_descriptor(v);
    if (!d) return tl::unexpected(d.error());
    out.manifests.push_back(std::move(*d));
  }
  return out;
}

error_or<manifest_document> parse_manifest(std::string_view text) {
  auto doc = document(text, "image manifest");
  if (!doc) return tl::unexpected(doc.error());
  manifest_document out;
  auto* config = api::find(*doc, {"config"});
  auto* layers = api::array_at(*doc, {"layers"});
  if (!config || !layers) return failure("the image manifest has no config or no layers");
  constexpr std::size_t layers_max = 2000; // An overlay has at most 500, but a manifest can repeat a layer.
  if (layers->size() > layers_max)
    return failure("the image has more than " + std::to_string(layers_max) + " layers");
  auto c = read_descriptor(*config);
  if (!c) return tl::unexpected(c.error());
  out.config = std::move(*c);
  for (auto& v : *layers) {
    auto d = read_descriptor(v);
    if (!d) return tl::unexpected(d.error());
    out.layers.push_back(std::move(*d));
  }
  return out;
}

error_or<config_document> parse_config(std::string_view text) {
  auto doc = document(text, "image configuration");
  if (!doc) return tl::unexpected(doc.error());
  config_document out;
  out.diff_ids = api::strings_at(*doc, {"rootfs", "diff_ids"});
  for (auto& d : out.diff_ids)
    if (!is_digest(d)) return failure("the image configuration has an invalid layer digest: \"" + d + "\"");
  auto& run = out.run;
  auto& config = member_in_any_case(*doc, "config");
  run.entrypoint = api::strings_at(member_in_any_case(config, "Entrypoint"), {});
  run.cmd = api::strings_at(member_in_any_case(config, "Cmd"), {});
  run.env = api::strings_at(member_in_any_case(config, "Env"), {});
  run.working_dir = api::string_at(member_in_any_case(config, "WorkingDir"), {});
  run.user = api::string_at(member_in_any_case(config, "User"), {});
  run.stop_signal = api::string_at(member_in_any_case(config, "StopSignal"), {});
  if (auto* volumes = member_in_any_case(config, "Volumes").if_object())
    for (auto& [path, unused] : *volumes) run.volumes.emplace_back(path);
  return out;
}

error_or<std::vector<saved_image>> parse_saved(std::string_view text) {
  auto doc = api::parse_or_null(text);
  if (!doc.is_array()) return failure("manifest.json of the archive is not a JSON list");
  std::vector<saved_image> out;
  for (auto& v : doc.as_array()) {
    saved_image image;
    image.config = api::string_at(v, {"Config"});
    image.tags = api::strings_at(v, {"RepoTags"});
    image.layers = api::strings_at(v, {"Layers"});
    if (image.config.empty())
      return failure("manifest.json of the archive does not list a configuration");
    if (!safe_path(image.config))
      return failure("the archive's manifest refers to a path outside the archive: " + image.config);
    for (auto& path : image.layers)
      if (!safe_path(path))
        return failure("the archive's manifest refers to a path outside the archive: " + path);
    out.push_back(std::move(image));
  }
  return out;
}

std::string name_of_annotation(std::string_view text) {
  auto ref = parse_reference(text);
  return ref ? ref->text() : std::string();
}

} // namespace troupe::policies::oci
