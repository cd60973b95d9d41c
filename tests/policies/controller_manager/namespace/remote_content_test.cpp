#include "policies/controller_manager/namespace/namespace_deletion.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

/// Without `resources` its server does not answer.
schema::remote_group served_elsewhere(const std::string& group, const std::string& version,
                                      const std::string& resources = {}) {
  return {api::object::make(document("{'spec':{'group':'" + group + "','version':'" + version + "'}}")),
          resources.empty() ? nullptr
                            : std::make_shared<const json::object>(document("{'resources':[" + resources + "]}"))};
}

TEST(remote_content, is_what_lies_in_namespaces_and_can_be_deleted) {
  const std::string things = "{'name':'things','namespaced':true,'verbs':['list','delete']}";
  const auto types = schema::registry::extended(
      {.remote = {served_elsewhere("example.com", "v1beta1",
                                   things + ",{'name':'old','namespaced':true,'verbs':['list','delete']}"),
                  served_elsewhere("example.com", "v1",
                                   things + ",{'name':'things/status','namespaced':true,'verbs':['list','delete']},"
                                            "{'name':'global','verbs':['list','delete']},"
                                            "{'name':'views','namespaced':true,'verbs':['list']}")}});
  std::vector<std::string> found;
  for (auto& type : remote_content_of(*types).types)
    found.push_back(type.name.text() + " " + type.version);
  EXPECT_EQ(found, (std::vector<std::string>{"things.example.com v1", "old.example.com v1beta1"}));
}

TEST(remote_content, names_silent_servers_but_not_those_of_metrics) {
  const auto types = schema::registry::extended(
      {.remote = {served_elsewhere("example.com", "v1"), served_elsewhere("metrics.k8s.io", "v1beta1"),
                  served_elsewhere("custom.metrics.k8s.io", "v1beta2")}});
  EXPECT_EQ(remote_content_of(*types).unanswered, std::vector<std::string>{"example.com/v1"});
}

} // namespace
} // namespace troupe::policies::controllers
