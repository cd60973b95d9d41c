#include "tests/actors/cluster/join/fixture.hpp"

namespace troupe::actors::join {
namespace {

struct join_store : join_fixture {
  std::int64_t wanted(const answer& a) {
    EXPECT_EQ(a.code, 200) << a.body;
    auto value = api::json::parse(a.body);
    return api::int_at(value.get_object(), {"wantedVoters"}, 0);
  }
};

TEST_F(join_store, the_wanted_number_of_voters_is_shown_and_set) {
  start();
  EXPECT_EQ(wanted(as_master("GET", "store")), 3);
  EXPECT_EQ(wanted(as_master("POST", "store/voters", R"({"voters":5})")), 5);
  EXPECT_EQ(wanted(as_master("POST", "store/voters", R"({"voters":5})")), 5) << "asked twice";
  EXPECT_EQ(wanted(as_master("GET", "store")), 5);
  for (auto* bad : {R"({"voters":4})", R"({"voters":"5"})", "{}", ""}) {
    auto a = as_master("POST", "store/voters", bad);
    EXPECT_EQ(a.code, 400) << bad;
    EXPECT_NE(a.body.find("must be 1, 3 or 5"), std::string::npos) << a.body;
  }
  auto cut = as_master("POST", "store/voters", R"({"voters":5)");
  EXPECT_EQ(cut.code, 400);
  EXPECT_NE(cut.body.find("not closed"), std::string::npos) << cut.body;
  EXPECT_EQ(as_nobody("POST", "store/voters", R"({"voters":5})").code, 403);
}

TEST_F(join_store, says_how_many_voters_there_are_and_must_be) {
  start();
  auto value = api::json::parse(as_master("GET", "store").body);
  auto* q = api::object_at(value.get_object(), {"quorum"});
  ASSERT_TRUE(q);
  EXPECT_EQ(api::json::serialize(*q), R"({"voters":1,"needed":1,"present":1,"away":[],"advice":""})");
}

TEST_F(join_store, what_the_inspector_does_is_not_unknown_while_the_node_comes_or_goes) {
  start();
  for (auto* path : {"inspect/store", "chaos/heal"}) {
    auto a = as_master("POST", path);
    EXPECT_EQ(a.code, 503) << path;
    EXPECT_NE(a.body.find("the inspector of this node is unavailable"), std::string::npos) << a.body;
  }
}

} // namespace
} // namespace troupe::actors::join
