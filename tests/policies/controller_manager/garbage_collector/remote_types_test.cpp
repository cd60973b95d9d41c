#include "policies/controller_manager/garbage_collector/garbage.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

TEST(remote_types_test, outlast_an_outage_but_not_their_api_service) {
  const auto service = object("{'metadata':{'name':'v1.x.io'},'spec':{'group':'x.io','version':'v1'}}");
  const auto discovery = object("{'resources':[{'name':'as','kind':'A','verbs':['get','list','watch','delete']},"
                                "{'name':'bs','kind':'B','verbs':['get','list']}]}");
  const auto with = [&](std::shared_ptr<const json::object> resources) {
    return schema::registry::extended({.remote = {{service, std::move(resources)}}});
  };
  const auto known = collectable_remote_types(*with({discovery, &discovery->body()}), {});
  ASSERT_EQ(known.size(), 1U);
  EXPECT_EQ(known.begin()->second.kind, "A");
  EXPECT_TRUE(collectable_remote_types(*with(nullptr), known) == known);
  EXPECT_TRUE(collectable_remote_types(schema::registry::builtin(), known).empty());
}

} // namespace troupe::policies::controllers
