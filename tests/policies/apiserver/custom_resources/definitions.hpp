#pragma once
#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include <fmt/format.h>
#include <gmock/gmock.h>

namespace troupe::policies::custom_resources {

using testing::ElementsAre, testing::HasSubstr, testing::IsEmpty;

inline json::value yaml(std::string_view text) {
  return schema::parse_document(schema::body_format::yaml, std::string(text)).value();
}
inline json::object yaml_object(std::string_view text) { return yaml(text).as_object(); }

/// A schema with its document.
struct test_schema {
  explicit test_schema(std::string_view text) : document(yaml_object(text)), root(read_schema(document)) {
    compile_rules(root);
  }
  json::object document;
  structural root;
};

inline std::vector<std::string> lines_of(const api::field_errors& errors) {
  std::vector<std::string> out;
  for (auto& e : errors)
    out.push_back(e.field + ": " + e.message());
  return out;
}

/// An established definition of backups.example.com. `more` are further members of its spec.
inline api::object_ptr backups_definition(std::string_view versions,
                                          std::string_view more = "conversion: {strategy: None}") {
  constexpr std::string_view names = "{plural: backups, singular: backup, kind: Backup, listKind: BackupList}";
  return api::object::make(yaml_object(
      fmt::format("{{metadata: {{name: backups.example.com, uid: u, generation: 1}}, spec: {{group: example.com, "
                  "scope: Namespaced, "
                  "names: {0}, versions: {1}, {2}}}, status: {{acceptedNames: {0}, storedVersions: [v1], conditions: "
                  "[{{type: Established, status: 'True'}}]}}}}",
                  names, versions, more)));
}

/// Its one version, with that schema below `spec` and `more` as further members.
inline schema::descriptor backups_with(std::string_view spec, std::string_view more = "deprecated: false") {
  return descriptors_of(
             backups_definition(fmt::format("[{{name: v1, served: true, storage: true, {}, schema: {{openAPIV3Schema: "
                                            "{{type: object, properties: {{spec: {}}}}}}}}}]",
                                            more, spec)))
      .at(0);
}

inline json::object backup(std::string_view spec, std::string_view version = "v1") {
  return yaml_object(fmt::format(
      "{{apiVersion: example.com/{}, kind: Backup, metadata: {{name: b, namespace: d, uid: u1}}, spec: {}}}", version,
      spec));
}

} // namespace troupe::policies::custom_resources
