#include "policies/api/schema/openapi.hpp"
#include "policies/text/gzip.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::schema {
namespace {

std::string plain_body(const static_document& document) {
  return document.gzipped ? text::gunzip(document.body, SIZE_MAX).value() : document.body;
}

const openapi& documents() {
  static const openapi all(registry::builtin());
  return all;
}

json::object get(std::string_view path) {
  auto document = documents().answer(path, "application/json");
  return document ? json::parse(plain_body(*document)).get_object() : json::object();
}

/// Every `$ref` of a document leads somewhere.
void check_references(const json::value& at, const json::object& schemas, std::string_view prefix) {
  if (auto* list = at.if_array())
    for (auto& item : *list)
      check_references(item, schemas, prefix);
  auto* object = at.if_object();
  if (!object) return;
  for (auto& member : *object) {
    auto* text = member.key() == "$ref" ? member.value().if_string() : nullptr;
    if (!text) {
      check_references(member.value(), schemas, prefix);
      continue;
    }
    ASSERT_TRUE(text->starts_with(prefix)) << *text;
    EXPECT_TRUE(schemas.contains(std::string_view(*text).substr(prefix.size()))) << *text;
  }
}

/// Go clients omit empty maps and lists when they encode a document again. Only a default may be empty.
void check_nothing_empty(const json::value& at, const std::string& path) {
  if (auto* list = at.if_array()) {
    EXPECT_FALSE(list->empty()) << path;
    for (auto& item : *list)
      check_nothing_empty(item, path);
  } else if (auto* object = at.if_object()) {
    EXPECT_FALSE(object->empty()) << path;
    for (auto& member : *object)
      if (member.key() != "default") check_nothing_empty(member.value(), path + "/" + std::string(member.key()));
  }
}

TEST(openapi, index_names_every_group_version) {
  auto paths = get("/openapi/v3").at("paths").get_object();
  EXPECT_EQ(paths.size(), registry::builtin().group_versions().size());
  auto url = api::string_at(paths, {"apis/apps/v1", "serverRelativeURL"});
  EXPECT_TRUE(url.starts_with("/openapi/v3/apis/apps/v1?hash="));
  for (auto& member : paths)
    EXPECT_TRUE(documents().answer("/openapi/v3/" + std::string(member.key()), "")) << member.key();
  EXPECT_FALSE(documents().answer("/openapi/v3/apis/none/v1", ""));
}

TEST(openapi, v3_documents_are_whole) {
  for (auto& gv : registry::builtin().group_versions()) {
    auto path = gv.group.empty() ? std::string("/openapi/v3/api/v1")
                                 : "/openapi/v3/apis/" + std::string(gv.group) + "/" + std::string(gv.version);
    auto document = get(path);
    SCOPED_TRACE(path);
    auto& schemas = document.at("components").at("schemas").get_object();
    check_references(document, schemas, "#/components/schemas/");
    check_nothing_empty(document, "");
  }
}

TEST(openapi, v3_says_what_kubectl_needs_to_apply) {
  auto document = get("/openapi/v3/apis/apps/v1");
  auto* patch = api::object_at(document, {"paths", "/apis/apps/v1/namespaces/{namespace}/deployments/{name}", "patch"});
  ASSERT_TRUE(patch);
  EXPECT_EQ(json::serialize(patch->at("x-kubernetes-group-version-kind")),
            R"({"group":"apps","version":"v1","kind":"Deployment"})");
  EXPECT_TRUE(api::object_at(*patch, {"requestBody", "content", "application/strategic-merge-patch+json"}));
  std::vector<std::string> names;
  for (auto& parameter : patch->at("parameters").get_array())
    names.emplace_back(api::string_at(parameter, {"name"}));
  EXPECT_EQ(names, (std::vector<std::string>{"dryRun", "fieldManager", "fieldValidation", "force"}));
  auto containers =
      *api::object_at(document, {"components", "schemas", "io.k8s.api.core.v1.PodSpec", "properties", "containers"});
  EXPECT_TRUE(api::string_at(containers, {"description"}).ends_with('.'));
  containers["description"] = "";
  EXPECT_EQ(
      json::serialize(containers),
      R"({"type":"array","items":{"allOf":[{"$ref":"#/components/schemas/io.k8s.api.core.v1.Container"}],)"
      R"("default":{}},)"
      R"("description":"","x-kubernetes-list-type":"map",)"
      R"("x-kubernetes-list-map-keys":["name"],)"
      R"("x-kubernetes-patch-merge-key":"name","x-kubernetes-patch-strategy":"merge"})");
  auto* deployment = api::object_at(document, {"components", "schemas", "io.k8s.api.apps.v1.Deployment"});
  EXPECT_EQ(json::serialize(deployment->at("x-kubernetes-group-version-kind")),
            R"([{"group":"apps","kind":"Deployment","version":"v1"}])");
  EXPECT_TRUE(api::object_at(document, {"components", "schemas", "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta",
                                        "properties", "annotations"}));
}

TEST(openapi, lists_an_api_service_while_it_answers) {
  auto index_with = [](std::shared_ptr<const json::object> resources) {
    const auto service = api::object::parse(R"({"spec":{"group":"example.com","version":"v1"}})");
    const auto types = registry::extended({.remote = {{service, std::move(resources)}}});
    return openapi(*types).answer("/openapi/v3", "");
  };
  const auto silent = index_with(nullptr), answering = index_with(std::make_shared<const json::object>());
  EXPECT_EQ(silent->body.find("example.com"), std::string::npos);
  EXPECT_NE(answering->body.find("example.com"), std::string::npos);
  EXPECT_NE(silent->etag, answering->etag);
}

TEST(openapi, v2_is_whole_in_both_encodings) {
  auto document = get("/openapi/v2");
  EXPECT_EQ(api::string_at(document, {"swagger"}), "2.0");
  check_references(document, document.at("definitions").get_object(), "#/definitions/");
  auto binary = documents().answer("/openapi/v2", "application/com.github.proto-openapi.spec.v2@v1.0+protobuf");
  EXPECT_EQ(binary->content_type, "application/com.github.proto-openapi.spec.v2.v1.0+protobuf");
  EXPECT_TRUE(plain_body(*binary).starts_with("\x0a\x03"
                                       "2.0"));
  EXPECT_EQ(binary, documents().answer("/openapi/v2", "application/com.github.proto-openapi.spec.v2@v1.0+protobuf"));
}

} // namespace
} // namespace troupe::policies::schema
