#include "policies/manifests/manifest_objects.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/manifests.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

namespace troupe::policies::manifests {

namespace {

constexpr std::string_view skip_suffix = ".skip";

std::string manifest_base_name(const manifest_file& file) { return file.name.substr(file.name.rfind('/') + 1); }

error_or<std::vector<api::json::value>> parse_manifest(const std::string& content) try {
  return kubectl::read_manifests(content);
} catch (const kubectl::failure& error) {
  return tl::unexpected(error.message);
}

/// Lets the output of `kubectl get -o yaml` serve as a manifest.
void drop_server_fields(api::json::object& object) {
  object.erase("status");
  for (const auto* field : {"resourceVersion", "uid", "creationTimestamp", "generation", "managedFields"})
    api::ensure_object(object, {"metadata"}).erase(field);
}

std::string manifest_identity(const api::json::object& object) {
  const auto version = api::string_at(object, {"apiVersion"}), ns = api::string_at(object, {"metadata", "namespace"});
  return fmt::format("{}{}/{}/{}", version.substr(0, version.find('/') + 1), api::string_at(object, {"kind"}),
                     ns.empty() ? "default" : ns, api::string_at(object, {"metadata", "name"}));
}

} // namespace

bool is_manifest_name(std::string_view name) {
  if (name.ends_with(skip_suffix)) name.remove_suffix(skip_suffix.size());
  const auto lower = text::lower(name);
  return !name.starts_with('.') && (lower.ends_with(".yaml") || lower.ends_with(".yml") || lower.ends_with(".json"));
}

manifest_set collect_manifests(const std::vector<manifest_file>& files) {
  manifest_set out;
  std::map<std::string, std::string> file_of;
  const auto add = [&](const std::string& file, api::json::object object) {
    const auto kind = api::string_at(object, {"kind"}), name = api::string_at(object, {"metadata", "name"});
    if (kind.empty() || name.empty() || api::string_at(object, {"apiVersion"}).empty())
      return out.errors.push_back({file, "each object needs apiVersion, kind and metadata.name"});
    auto title = fmt::format("{} {}", kind, name);
    if (const auto [first, is_new] = file_of.emplace(manifest_identity(object), file); !is_new)
      return out.errors.push_back({file, fmt::format("{} is already defined in {}", title, first->second)});
    drop_server_fields(object);
    out.objects.push_back({file, std::move(title), std::move(object)});
  };
  // As in k3s, a marker applies to the files of that name in every directory.
  std::set<std::string> names;
  for (const auto& file : files)
    names.insert(manifest_base_name(file));
  for (const auto& file : files) {
    if (file.name.ends_with(skip_suffix)) {
      if (!file.content)
        out.errors.push_back({file.name, file.content.error().message(), file.content.error().message()});
      continue;
    }
    if (const auto marker = manifest_base_name(file).append(skip_suffix); names.contains(marker)) {
      out.skipped.push_back({file.name, marker + " exists"});
      continue;
    }
    auto documents = file.content.and_then(parse_manifest);
    if (!documents) {
      const auto& cause = documents.error().message();
      out.errors.push_back({file.name, cause, file.content ? "" : cause});
      continue;
    }
    out.parsed_files.insert(file.name);
    for (auto& document : *documents)
      add(file.name, std::move(document.as_object()));
  }
  std::ranges::stable_partition(out.objects, [](const manifest_object& object) {
    return api::string_at(object.body, {"kind"}) == "HelmChartConfig";
  });
  std::ranges::stable_partition(out.objects, [](const manifest_object& object) {
    const auto kind = api::string_at(object.body, {"kind"});
    return kind == "Namespace" || kind == "CustomResourceDefinition";
  });
  return out;
}

manifest_inventory compare_inventory(const api::json::array& earlier, const manifest_set& current) {
  manifest_inventory out;
  std::set<std::string> identities;
  for (const auto& object : current.objects) {
    identities.insert(manifest_identity(object.body));
    api::json::object entry;
    entry["file"] = object.file;
    for (const auto* field : {"apiVersion", "kind"})
      entry[field] = api::string_at(object.body, {field});
    for (const auto* field : {"namespace", "name"})
      api::ensure_object(entry, {"metadata"})[field] = api::string_at(object.body, {"metadata", field});
    out.defined.emplace_back(std::move(entry));
  }
  for (const auto& entry : earlier) {
    if (!entry.is_object() || identities.contains(manifest_identity(entry.get_object()))) continue;
    const std::string file(api::string_at(entry, {"file"}));
    const auto is_about_file = [&](const manifest_error& error) { return error.file == file; };
    if (std::ranges::any_of(current.errors, is_about_file) || std::ranges::any_of(current.skipped, is_about_file))
      out.defined.push_back(entry);
    else if (current.parsed_files.contains(file))
      out.removed.push_back(entry);
  }
  return out;
}

} // namespace troupe::policies::manifests
