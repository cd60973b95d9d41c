// Keeps docs/reference/api-resources.md in sync with the registry. TROUPE_REWRITE=1 regenerates it.
#include "policies/api/schema/registry.hpp"
#include "tests/policies/api/schema/captures.hpp"
#include <cstdlib>
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

std::string join(const std::vector<std::string>& parts) {
  std::string out;
  for (auto& part : parts)
    out += (out.empty() ? "" : ", ") + part;
  return out;
}

std::string verbs_text(verb_set verbs) {
  std::vector<std::string> names;
  for (unsigned v = 0; v <= static_cast<unsigned>(verb::watch); ++v)
    if (verbs.has(static_cast<verb>(v))) names.emplace_back(text(static_cast<verb>(v)));
  return names.size() == 8 ? "all" : join(names);
}

std::string resource_line(const descriptor& d) {
  std::vector<std::string> names{d.resource.resource}, subresources;
  names.insert(names.end(), d.short_names.begin(), d.short_names.end());
  for (auto& sub : d.subresources)
    subresources.push_back(sub.name);
  std::string out = "- " + d.gvk.kind + " (" + join(names) + ")";
  if (!d.namespaced) out += "; cluster-scoped";
  if (const auto verbs = verbs_text(d.verbs); verbs != "all") out += "; only " + verbs;
  if (!subresources.empty()) out += "; subresources " + join(subresources);
  if (d.convert) out += "; stored as " + d.storage_kind.api_version() + " " + d.storage_kind.kind;
  std::vector<std::string> fields;
  for (auto& field : d.fields)
    if (!field.name.starts_with("metadata.")) fields.push_back("`" + field.name + "`");
  if (!fields.empty()) out += "; field selectors " + join(fields);
  return out + "\n";
}

std::string page() {
  std::string out = "# API resources\n\n"
                    "The API server serves these resources. "
                    "A test generates this page from `policies/api/schema`.\n\n"
                    "Unless its entry says otherwise, a resource is namespaced and supports all verbs. Every resource\n"
                    "also supports the field selectors `metadata.name` and `metadata.namespace`.\n";
  std::size_t resources = 0, subresources = 0;
  for (auto& gv : registry::builtin().group_versions()) {
    out +=
        "\n## " + (gv.group.empty() ? std::string(gv.version) : std::string(gv.group) + "/" + std::string(gv.version));
    out += "\n\n";
    for (auto& d : registry::builtin().all()) {
      if (d.gvk.group != gv.group || d.gvk.version != gv.version) continue;
      out += resource_line(d);
      ++resources;
      subresources += d.subresources.size();
    }
  }
  return out + fmt::format("\n{} resources, {} subresources, {} types.\n", resources, subresources,
                           registry::builtin().types().size());
}

TEST(coverage, page_is_current) {
  auto path = std::filesystem::path(TROUPE_TEST_DATA) / "../../docs/reference/api-resources.md";
  if (std::getenv("TROUPE_REWRITE")) std::ofstream(path) << page();
  EXPECT_EQ(testing::read_file(path), page()) << "run this test with TROUPE_REWRITE=1";
}

} // namespace
} // namespace troupe::policies::schema
