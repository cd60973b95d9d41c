#include "actors/diagnostics/simulation/registry.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::simulation {

namespace {

using namespace std::chrono_literals;

TEST(lost_keys, a_node_repeats_the_rotation_step_of_which_it_had_the_only_copy) {
  world w({.shape = {.control_plane = 3, .workers = 0}});
  const auto post = [&](std::uint64_t node, const std::string& body) {
    ask_registrar(*w.at(node), {"POST", "keys", body}, 5s, [](const join::answer*) {});
    w.pass(2s);
  };
  const auto key_on = [&](std::uint64_t node) {
    return w.node_files(node).load(world::data_dir + "/pki/ca.key").value_or("");
  };
  w.pass(3s);
  post(1, R"({"step": "add-ca", "after": 0})");
  ASSERT_NE(key_on(1), key_on(2));
  w.crash(1, false);
  ASSERT_TRUE(w.node_files(1).remove(world::data_dir + "/pki/ca.key"));
  w.start(1);
  ASSERT_TRUE(w.pass_until([&] { return w.at(1) && w.at(1)->ready(); }, 30s)) << w.failure(1);
  EXPECT_EQ(w.at(1)->node()->keys.step, "add-ca");
  for (int round = 0; round < 4; ++round)
    post(2, "{}");
  EXPECT_EQ(key_on(1), key_on(2));
  EXPECT_EQ(key_on(1), key_on(3));
}

} // namespace

} // namespace troupe::actors::simulation
