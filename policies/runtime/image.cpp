#include "policies/runtime/image.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/json.hpp"
#include "policies/text/json_size.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <map>
#include <utility>
#include <vector>

namespace troupe::policies::oci {

namespace json = api::json;

namespace {

error_or<> check_value_count(std::string_view json_text, std::string_view what) {
  if (text::count_json_values(json_text) <= text::registry_json_values_max) return {};
  return failure(fmt::format("the {} has more than {} JSON values", what, text::registry_json_values_max));
}

error_or<json::value> document(std::string_view text, std::string_view what) {
  if (auto counted = check_value_count(text, what); !counted) return tl::unexpected(counted.error());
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
  if (layers->size() > layers_max) return failure("the image has more than " + std::to_string(layers_max) + " layers");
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
    for (auto& [path, unused] : *volumes)
      run.volumes.emplace_back(path);
  return out;
}

error_or<std::vector<saved_image>> parse_saved(std::string_view text) {
  if (auto counted = check_value_count(text, "archive's manifest.json"); !counted)
    return tl::unexpected(counted.error());
  auto doc = api::parse_or_null(text);
  if (!doc.is_array()) return failure("manifest.json of the archive is not a JSON list");
  std::vector<saved_image> out;
  for (auto& v : doc.as_array()) {
    saved_image image;
    image.config = api::string_at(v, {"Config"});
    image.tags = api::strings_at(v, {"RepoTags"});
    image.layers = api::strings_at(v, {"Layers"});
    if (image.config.empty()) return failure("manifest.json of the archive does not list a configuration");
    if (!safe_path(image.config))
      return failure("the archive's manifest refers to a path outside the archive: " + image.config);
    for (auto& path : image.layers)
      if (!safe_path(path)) return failure("the archive's manifest refers to a path outside the archive: " + path);
    out.push_back(std::move(image));
  }
  return out;
}

std::string name_of_annotation(std::string_view text) {
  auto ref = parse_reference(text);
  return ref ? ref->text() : std::string();
}

std::optional<std::string> safe_path(std::string_view path) {
  if (path.find('\0') != std::string_view::npos) return std::nullopt;
  auto parts = text::split(path, '/');
  if (std::ranges::count(parts, "..") > 0) return std::nullopt;
  std::erase_if(parts, [](std::string_view part) { return part.empty() || part == "."; });
  return text::join(parts, "/");
}

layer_entry classify(std::string_view safe) {
  auto slash = safe.rfind('/');
  auto dir = slash == std::string_view::npos ? std::string_view{} : safe.substr(0, slash);
  auto name = slash == std::string_view::npos ? safe : safe.substr(slash + 1);
  if (!name.starts_with(".wh.")) return {entry_kind::plain, std::string(safe)};
  if (name == ".wh..wh..opq") return {entry_kind::opaque, std::string(dir)};
  if (name.starts_with(".wh..wh.")) return {entry_kind::reserved, std::string(safe)};
  auto gone = name.substr(4);
  if (gone.empty() || gone == "." || gone == "..") return {entry_kind::reserved, std::string(safe)};
  std::string path(dir);
  if (!path.empty()) path += '/';
  path += gone;
  return {entry_kind::whiteout, std::move(path)};
}

namespace {

constexpr std::pair<std::string_view, std::string_view> names_of_architectures[] = {
    {"x86_64", "amd64"},      {"x86-64", "amd64"},       {"i386", "386"},      {"i486", "386"},
    {"i586", "386"},          {"i686", "386"},           {"aarch64", "arm64"}, {"ppc64el", "ppc64le"},
    {"mips64el", "mips64le"}, {"loongarch64", "loong64"}};

/// One name for each platform: images and kernels have several.
platform normal(platform p) {
  for (auto& [other, name] : names_of_architectures)
    if (p.architecture == other) p.architecture = name;
  if (p.os.empty()) p.os = "linux";
  if (!p.variant.empty() && p.variant[0] >= '0' && p.variant[0] <= '9') p.variant.insert(0, "v");
  if (p.architecture == "armhf") p = {p.os, "arm", "v7"};
  if (p.architecture == "armel") p = {p.os, "arm", "v6"};
  if (p.architecture == "arm" && p.variant.empty()) p.variant = "v7";
  if ((p.architecture == "arm64" && p.variant == "v8") || (p.architecture == "amd64" && p.variant == "v1"))
    p.variant.clear();
  return p;
}

/// What a node runs, the best first: older variants too, and programs of 32 bits.
std::vector<platform> runnable(const platform& node) {
  std::vector<platform> out{node};
  auto add = [&](std::string_view architecture, int variant) {
    for (; variant >= 5; --variant)
      out.push_back({node.os, std::string(architecture), fmt::format("v{}", variant)});
  };
  if (node.architecture == "arm") add("arm", node.variant.size() == 2 ? node.variant[1] - '0' - 1 : 0);
  if (node.architecture == "arm64") add("arm", 8);
  if (node.architecture == "amd64") out.push_back({node.os, "386", ""});
  return out;
}

} // namespace

platform platform_of_machine(std::string_view machine) {
  if (machine.starts_with("armv") && machine.size() > 4)
    return normal({"linux", "arm", fmt::format("v{}", machine[4])});
  return normal({"linux", std::string(machine), ""});
}

std::string platform_text(const platform& p) {
  return fmt::format("{}/{}{}{}", p.os, p.architecture, p.variant.empty() ? "" : "/", p.variant);
}

std::optional<unsigned> platform_distance(const platform& node, const platform& image) {
  auto all = runnable(normal(node));
  auto found = std::find(all.begin(), all.end(), normal(image));
  if (found == all.end()) return std::nullopt;
  return static_cast<unsigned>(found - all.begin());
}

error_or<descriptor> manifest_for(const platform& node, const index_document& index) {
  constexpr unsigned unnamed = 1000;
  const descriptor* best = nullptr;
  unsigned least = unnamed + 1;
  std::string others;
  for (auto& d : index.manifests) {
    platform p{d.os, d.architecture, d.variant};
    auto distance = d.architecture.empty() ? std::optional(unnamed) : platform_distance(node, p);
    // What describes an image instead of being one is for the platform unknown/unknown.
    if (d.architecture != "unknown") others += (others.empty() ? "" : ", ") + platform_text(normal(std::move(p)));
    if (!distance || *distance >= least) continue;
    least = *distance;
    best = &d;
  }
  if (best) return *best;
  return failure(fmt::format("no match for platform in manifest: the node is {}, the image is for {}",
                             platform_text(node), others.empty() ? "none" : others));
}

error_or<std::vector<descriptor>> images_for(const platform& node, const index_document& index) {
  std::vector<descriptor> out;
  std::map<std::string, index_document> variants; // By name, in the place of the first.
  for (auto& d : index.manifests) {
    if (d.architecture.empty()) {
      out.push_back(d);
      continue;
    }
    auto& same = variants[d.name].manifests;
    if (same.empty()) out.push_back(d);
    same.push_back(d);
  }
  for (auto& d : out) {
    if (d.architecture.empty()) continue;
    auto best = manifest_for(node, variants[d.name]);
    if (!best) return tl::unexpected(best.error());
    d = *best;
  }
  return out;
}

} // namespace troupe::policies::oci
