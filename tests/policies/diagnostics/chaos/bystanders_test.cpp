#include "policies/diagnostics/chaos/objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

api::json::object parse(const char* text) { return api::json::parse(text).as_object(); }

TEST(handwritten_record, only_its_status_may_change) {
  handwritten_record r;
  const std::string key = "/registry/endpoints/default/a";
  r.expect(key);
  EXPECT_EQ(r.changed(key, nullptr), "") << "it has never been there";
  auto first = parse(R"({"metadata":{"name":"a","resourceVersion":"5"},"subsets":[]})");
  EXPECT_EQ(r.changed(key, &first), "");
  auto later = parse(R"({"metadata":{"name":"a","resourceVersion":"6"},"subsets":[],"status":{"x":1}})");
  EXPECT_EQ(r.changed(key, &later), "");
  auto other = parse(R"({"metadata":{"name":"a","resourceVersion":"7"}})");
  EXPECT_NE(r.changed(key, &other).find("was changed"), std::string::npos);
  EXPECT_EQ(r.changed(key, nullptr), key + " was created by a user and was deleted unexpectedly");
  EXPECT_EQ(r.changed("/registry/endpoints/default/b", nullptr), "");
}

TEST(steady_record, its_pods_do_not_end) {
  steady_record r;
  auto lives = parse(R"({"metadata":{"name":"steady-0-a"}})"),
       leaves = parse(R"({"metadata":{"deletionTimestamp":"x"}})");
  EXPECT_EQ(r.changed("/registry/pods/default/steady-0-a", &lives), "");
  EXPECT_NE(r.changed("/registry/pods/default/steady-0-a", &leaves), "");
  EXPECT_NE(r.changed("/registry/pods/default/steady-0-a", nullptr), "");
  EXPECT_EQ(r.changed("/registry/pods/default/web-0-a", nullptr), "");
  EXPECT_NE(r.ended(4, "default/steady-0-a"), "");
  EXPECT_EQ(r.ended(4, "default/web-0-a"), "");
}

} // namespace
} // namespace troupe::policies::chaos
