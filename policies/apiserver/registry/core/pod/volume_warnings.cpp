#include "policies/apiserver/warnings/parts.hpp"
#include <array>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace troupe::policies::warnings {

namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 9> old_sources{{
    {"photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"},
    {"gitRepo", "deprecated in v1.11, and disabled by default in v1.33+"},
    {"scaleIO", "deprecated in v1.16, non-functional in v1.22+"},
    {"flocker", "deprecated in v1.22, non-functional in v1.25+"},
    {"storageos", "deprecated in v1.22, non-functional in v1.25+"},
    {"quobyte", "deprecated in v1.22, non-functional in v1.25+"},
    {"glusterfs", "deprecated in v1.25, non-functional in v1.26+"},
    {"cephfs", "deprecated in v1.28, non-functional in v1.31+"},
    {"rbd", "deprecated in v1.28, non-functional in v1.31+"},
}};

/// A file of a volume, and what puts it there.
struct volume_file {
  std::string_view path, kind;
  std::optional<std::string_view> name;

  [[nodiscard]] std::string text() const {
    if (kind.empty()) return fmt::format("\"{}\"", path);
    return name ? fmt::format(R"("{}" ({} "{}"))", path, kind, *name) : fmt::format("\"{}\" ({})", path, kind);
  }
};
using volume_files = std::vector<volume_file>;

void add_items(volume_files& out, const json::object& from, std::string_view kind = {},
               std::optional<std::string_view> name = {}) {
  for (const auto& item : objects_in(api::array_at(from, {"items"})))
    out.push_back({api::string_at(item, {"path"}), kind, name});
}

void add_projection(volume_files& out, const json::object& source) {
  if (auto* m = api::object_at(source, {"configMap"}))
    return add_items(out, *m, "ConfigMap", api::string_at(*m, {"name"}));
  if (auto* s = api::object_at(source, {"secret"})) return add_items(out, *s, "Secret", api::string_at(*s, {"name"}));
  if (auto* d = api::object_at(source, {"downwardAPI"})) return add_items(out, *d, "DownwardAPI");
  if (auto* t = api::object_at(source, {"serviceAccountToken"}))
    return out.push_back({api::string_at(*t, {"path"}), "ServiceAccountToken", {}});
  if (auto* b = api::object_at(source, {"clusterTrustBundle"}))
    return out.push_back({api::string_at(*b, {"path"}), "ClusterTrustBundle",
                          api::string_at(*b, {b->contains("name") ? "name" : "signerName"})});
  auto* certificate = api::object_at(source, {"podCertificate"});
  if (!certificate) return;
  for (auto [member, what] : {std::pair{"certificateChainPath", "PodCertificate chain"},
                              {"keyPath", "PodCertificate key"},
                              {"credentialBundlePath", "PodCertificate credential bundle"}})
    if (auto path = api::string_at(*certificate, {member}); !path.empty()) out.push_back({path, what, {}});
}

using file_positions = std::multimap<std::string_view, std::size_t>;

/// The positions of the files that are at `path`, above it or below it.
std::set<std::size_t> overlapping(const file_positions& files, std::string_view path) {
  std::set<std::size_t> out;
  for (std::size_t end = 1; end <= path.size(); ++end)
    if (end == path.size() || path[end] == '/')
      for (auto [at, last] = files.equal_range(path.substr(0, end)); at != last; ++at)
        out.insert(at->second);
  const auto directory = std::string(path) + '/';
  for (auto at = files.lower_bound(directory); at != files.end() && at->first.starts_with(directory); ++at)
    out.insert(at->second);
  return out;
}

void compare(texts& out, volume_files files, std::string_view volume, std::string_view what) {
  // A response has room for fewer warnings than this, and no file has a longer path.
  constexpr std::size_t warnings_max = 128, path_bytes_max = 4096;
  file_positions earlier;
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto& path = files[i].path;
    while (path.ends_with('/'))
      path.remove_suffix(1);
    if (path.empty() || path.size() > path_bytes_max) continue;
    for (auto k : overlapping(earlier, path)) {
      if (out.size() >= warnings_max) return;
      out.push_back(fmt::format("volume \"{}\" ({}): overlapping paths: {} with {}", volume, what, files[i].text(),
                                files[k].text()));
    }
    earlier.emplace(path, i);
  }
}

} // namespace

void about_volume_paths(texts& out, const json::object& volume) {
  auto name = api::string_at(volume, {"name"});
  volume_files files;
  std::string what;
  if (auto* m = api::object_at(volume, {"configMap"})) {
    add_items(files, *m);
    what = fmt::format("ConfigMap \"{}\"", api::string_at(*m, {"name"}));
  } else if (auto* s = api::object_at(volume, {"secret"})) {
    add_items(files, *s);
    what = fmt::format("Secret \"{}\"", api::string_at(*s, {"secretName"}));
  } else if (auto* d = api::object_at(volume, {"downwardAPI"})) {
    add_items(files, *d);
    what = "DownwardAPI";
  } else if (auto* sources = api::array_at(volume, {"projected", "sources"})) {
    for (const auto& source : objects_in(sources)) {
      if (source.empty()) out.push_back(fmt::format("volume \"{}\" (Projected) has no sources provided", name));
      add_projection(files, source);
    }
    what = "Projected";
  }
  if (files.size() > 1) compare(out, std::move(files), name, what);
}

void about_volumes(texts& out, const field_path& at, const json::array& volumes) {
  for (const auto& [one, volume] : objects_in(at, &volumes)) {
    for (auto& [name, text] : old_sources)
      if (!validation::absent(volume, name)) say(out, one / (name == "storageos" ? "storageOS" : name), text);
    if (auto* claim = api::object_at(volume, {"ephemeral", "volumeClaimTemplate", "spec"}))
      about_claim(out, one / "ephemeral.volumeClaimTemplate.spec", *claim);
  }
  for (const auto& volume : objects_in(&volumes))
    about_volume_paths(out, volume);
}

} // namespace troupe::policies::warnings
