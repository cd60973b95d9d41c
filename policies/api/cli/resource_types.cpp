#include "policies/api/cli/resource_types.hpp"
#include <set>

namespace troupe::policies::kubectl {

std::string resource_type::path(std::string_view ns, std::string_view name) const {
  auto out = (group.empty() ? "/api/" : "/apis/") + api_version();
  if (namespaced && !ns.empty()) out.append("/namespaces/").append(ns);
  out.append("/").append(plural);
  return name.empty() ? out : out.append("/").append(name);
}

void read_discovery(view document, resource_types& to) {
  for (const auto group : document["items"].items())
    for (const auto version : group["versions"].items())
      for (const auto each : version["resources"].items())
        if (each["responseKind.kind"] != "")
          to.push_back({group["metadata.name"].text(), version["version"].text(), each["resource"].text(),
                        each["singularResource"].text(), each["responseKind.kind"].text(),
                        each["scope"] == "Namespaced", each["shortNames"].texts(), each["categories"].texts(),
                        each["verbs"].texts()});
  const auto [first, second] = cut(document["groupVersion"].text(), "/");
  for (const auto each : document["resources"].items())
    if (!has(each["name"].text(), "/"))
      to.push_back({second.empty() ? "" : first, second.empty() ? first : second, each["name"].text(),
                    each["singularName"].text(), each["kind"].text(), each["namespaced"].truth(),
                    each["shortNames"].texts(), each["categories"].texts(), each["verbs"].texts()});
}

const resource_type* find_resource(const resource_types& all, std::string_view word) {
  const auto [name, qualifier] = cut(lower(std::string(word)), ".");
  // A whole name goes before a short one, and a whole group before the beginning of one.
  for (const bool whole_group : {true, false})
    for (const bool whole_name : {true, false})
      for (const auto& each : all) {
        const bool named = whole_name ? name == each.plural || name == each.singular || name == lower(each.kind)
                                      : contains(each.short_names, name);
        if (!named || name.empty()) continue;
        if (qualifier.empty() || qualifier == each.group || qualifier == each.version + "." + each.group) return &each;
        if (!whole_group && each.group.starts_with(qualifier)) return &each;
      }
  return nullptr;
}

const resource_type* find_kind(const resource_types& all, std::string_view api_version, std::string_view kind) {
  for (const auto& each : all)
    if (each.kind == kind && each.api_version() == api_version) return &each;
  return nullptr;
}

resource_types preferred_versions(const resource_types& all) {
  resource_types out;
  std::set<std::string> seen;
  for (const auto& each : all)
    if (seen.insert(each.resource_name()).second) out.push_back(each);
  return out;
}

std::string types_text(const resource_types& all) {
  std::string out;
  for (const auto& each : all)
    out += join({each.group, each.version, each.plural, each.singular, each.kind, each.namespaced ? "namespaced" : "",
                 join(each.short_names, ","), join(each.categories, ","), join(each.verbs, ",")},
                "\t") +
           "\n";
  return out;
}

resource_types read_types(std::string_view text) {
  resource_types out;
  for (const auto& line : split(text, '\n')) {
    if (line.empty()) continue;
    const auto cells = split(line, '\t');
    if (cells.size() != 9) return {};
    out.push_back({cells[0], cells[1], cells[2], cells[3], cells[4], !cells[5].empty(), split(cells[6], ','),
                   split(cells[7], ','), split(cells[8], ',')});
  }
  return out;
}

} // namespace troupe::policies::kubectl
