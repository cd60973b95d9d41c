#include "policies/kubelet/images/image_access.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

const pull_login team{"joe", "secret", "red", "pull", "uid-1", "hash-1"};

TEST(image_access, an_image_pulled_with_a_secret_is_for_pods_that_have_it) {
  image_access all;
  EXPECT_TRUE(all.may_use("reg.test/a:1", "sha256:1", true, {})) << "loaded from a file";
  all.begun("reg.test/a:1");
  all.pulled("reg.test/a:1", "sha256:1", team);
  EXPECT_FALSE(all.may_use("reg.test/a:1", "sha256:1", true, {}));
  EXPECT_TRUE(all.may_use("reg.test/a:1", "sha256:1", true, {team}));
  EXPECT_TRUE(all.may_use("reg.test/a:2", "sha256:1", true, {team})) << "another tag of the same name";
  EXPECT_FALSE(all.may_use("reg.test/b:1", "sha256:1", false, {team})) << "not a name of this image";
  EXPECT_TRUE(all.may_use("reg.test/b:1", "sha256:1", true, {})) << "it has this name from a file";
  all.begun("reg.test/b:1");
  EXPECT_FALSE(all.may_use("reg.test/b:1", "sha256:1", true, {})) << "or from a pull that is not over";
  all.failed("reg.test/b:1");
  pull_login copied{"joe", "secret", "blue", "other", "uid-2", "hash-1"},
      changed{"joe", "new", "red", "pull", "uid-1", "hash-2"}, stranger{"jim", "x", "red", "pull", "uid-3", "hash-3"};
  EXPECT_TRUE(all.may_use("reg.test/a:1", "sha256:1", true, {copied}));
  EXPECT_TRUE(all.may_use("reg.test/a:1", "sha256:1", true, {stranger, changed}));
  EXPECT_FALSE(all.may_use("reg.test/a:1", "sha256:1", true, {stranger}));
  all.pulled("reg.test/a:1", "sha256:1", std::nullopt);
  EXPECT_TRUE(all.may_use("reg.test/a:1", "sha256:1", true, {}));
}

TEST(image_access, an_image_pulled_for_a_service_account_is_private_to_it) {
  image_access before;
  before.pulled("reg.test/a:1", "sha256:1", account_login("red", "pull", "uid-1"));
  const auto all = image_access::parse(before.text());
  EXPECT_TRUE(all.may_use("reg.test/a:1", "sha256:1", true, {account_login("red", "pull", "uid-1")}));
  EXPECT_FALSE(all.may_use("reg.test/a:1", "sha256:1", true, {account_login("red", "pull", "recreated")}));
  EXPECT_FALSE(all.may_use("reg.test/a:1", "sha256:1", true, {team})) << "a Secret of the same name";
  EXPECT_FALSE(all.may_use("reg.test/a:1", "sha256:1", true, {}));
}

TEST(image_access, what_was_under_way_when_the_node_ended_is_not_for_everybody) {
  image_access all;
  all.begun("a");
  auto again = image_access::parse(all.text());
  EXPECT_FALSE(again.may_use("docker.io/library/a:latest", "sha256:1", true, {}));
  EXPECT_TRUE(again.may_use("a:2", "sha256:1", true, {}));
  again.begun("a");
  again.pulled("a", "sha256:1", team);
  EXPECT_TRUE(again.may_use("a", "sha256:1", true, {team}));
  all.failed("a");
  EXPECT_TRUE(all.may_use("a", "sha256:1", true, {}));
}

TEST(image_access, records_live_on_in_their_text) {
  image_access all;
  all.pulled("reg.test/a:1", "sha256:1", team);
  all.pulled("b", "sha256:2", std::nullopt);
  auto again = image_access::parse(all.text());
  EXPECT_EQ(again.text(), all.text());
  EXPECT_FALSE(again.may_use("reg.test/a:1", "sha256:1", true, {}));
  EXPECT_TRUE(again.may_use("b", "sha256:2", true, {}));
  EXPECT_FALSE(again.incomplete());
}

TEST(image_access, images_that_are_gone_are_forgotten_but_not_those_that_came_meanwhile) {
  image_access all;
  all.pulled("a", "sha256:1", team);
  all.pulled("b", "sha256:2", team);
  auto mark = all.mark();
  all.pulled("c", "sha256:3", team);
  EXPECT_TRUE(all.keep_only({"sha256:2"}, mark));
  EXPECT_TRUE(all.may_use("a", "sha256:1", true, {})) << "forgotten";
  EXPECT_FALSE(all.may_use("b", "sha256:2", true, {}));
  EXPECT_FALSE(all.may_use("c", "sha256:3", true, {}));
  EXPECT_FALSE(all.keep_only({"sha256:2", "sha256:3"}, all.mark()));
}

TEST(image_access, damaged_records_deny_each_image_until_it_is_pulled_again) {
  for (const auto* damaged : {"", "{", "[]", "{}", R"({"images":[],"pulling":[]})", R"({"images":{},"pulling":[1]})",
                              R"({"images":{"sha256:1":0},"pulling":[]})"}) {
    auto all = image_access::parse(damaged);
    EXPECT_FALSE(all.may_use("a", "sha256:1", true, {team})) << damaged;
    all.pulled("a", "sha256:1", team);
    const auto restarted = image_access::parse(all.text());
    EXPECT_TRUE(restarted.may_use("a", "sha256:1", true, {team})) << damaged;
    EXPECT_FALSE(restarted.may_use("b", "sha256:2", true, {})) << damaged;
  }
}

} // namespace
} // namespace troupe::policies::node
