#include "tools/import/leftovers.hpp"
#include "policies/api/cli/portable.hpp"
#include "policies/framework/helm_types.hpp"
#include "tools/import/report.hpp"
#include <algorithm>
#include <set>

namespace troupe::tools::kubectl::importing {

namespace {

/// The import adds these objects even if the source lacks them.
bool is_added_for_k3s(const item& object) {
  const auto& kind = object.type.kind;
  return (kind == "StorageClass" && object.name == "local-path") ||
         (kind == "IngressClass" && object.name == "traefik") ||
         std::ranges::any_of(policies::helm::definitions(), [&](const json::value& each) {
           return view(each)["kind"] == kind && view(each)["metadata.name"] == object.name;
         });
}

std::vector<item> imported_earlier(session& s, const resource_type& type, const std::string& ns) {
  const auto list =
      read_pages(s, {.method = "GET",
                     .path = type.path(ns),
                     .accept = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json"});
  std::vector<item> out;
  for (const auto each : view(list)["items"].items())
    if (each["metadata.managedFields"].item_with("manager", "troupe-import") && !each["metadata.deletionTimestamp"])
      out.push_back({type, each["metadata.namespace"].text(), each["metadata.name"].text()});
  return out;
}

} // namespace

json::array find_leftovers(session& s, const std::vector<json::value>& source, const json::array& skipped) {
  std::set<std::string> known, namespaces;
  for (const view each : source) {
    const auto object = identity_of(each);
    known.insert(object.ns + "/" + object.title());
    if (each["kind"] == "Namespace" && each["metadata.uid"]) namespaces.insert(object.name);
  }
  for (const view row : skipped)
    known.insert(fmt::format("{}/{}", row["namespace"], row["object"]));
  json::array rows;
  // Objects that could not be read would appear to be deleted.
  if (namespaces.empty() || !s.failures.empty()) return rows;
  const bool whole_cluster = namespaces.contains("kube-system") && namespaces.contains("kube-public");
  const auto scopes = whole_cluster ? words(1) : words(namespaces.begin(), namespaces.end());
  s.server().on_warning = [](const std::string&) {}; // Listing a deprecated type causes a warning.
  for (const auto& type : preferred_versions(s.types(true))) {
    if (!contains(type.verbs, "list") || !contains(type.verbs, "create") || is_cluster_state(type.resource_name()) ||
        (!whole_cluster && !type.namespaced))
      continue;
    try {
      for (const auto& ns : scopes)
        for (const auto& each : imported_earlier(s, type, ns))
          if (!known.contains(each.ns + "/" + each.title()) && !is_added_for_k3s(each))
            rows.push_back(report_row(
                "extra", each, "it was imported earlier and is not in this source; delete it if it is obsolete"));
    } catch (const failure& error) {
      if (error.bare || error.code == 401) throw;
      inform(s.flags, "Warning: cannot look for {} that the source has deleted: {}\n", type.resource_name(),
             error.message);
    }
  }
  return rows;
}

} // namespace troupe::tools::kubectl::importing
