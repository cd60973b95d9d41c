#include "actors/diagnostics/simulation/world.hpp"
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::simulation {

namespace {

using namespace std::chrono_literals;

/// The parameter is the node whose power fails: the first node, a control-plane node or a worker.
struct first_start : testing::TestWithParam<std::uint64_t> {
  first_start() { spdlog::set_level(std::getenv("TROUPE_LOG") ? spdlog::level::info : spdlog::level::off); }
  ~first_start() override { spdlog::set_level(spdlog::level::info); }
};

TEST_P(first_start, survives_a_power_failure_at_each_write) {
  const auto node = std::min<std::uint64_t>(GetParam(), 2);
  for (std::uint64_t writes = 0;; ++writes) {
    world w({.shape = {.control_plane = GetParam() == 2 ? 2U : 1U, .workers = GetParam() == 3 ? 1U : 0U}});
    w.fail_power_after(node, writes);
    ASSERT_TRUE(w.pass_until([&] { return w.at(node) && w.at(node)->ready() && !w.at(node)->ended(); }, 30s))
        << "after " << writes << " writes: " << w.failure(node) << w.stuck();
    EXPECT_EQ(w.failure(node), "") << "after " << writes << " writes";
    if (w.life(node) > 1) continue;
    EXPECT_GT(writes, 5U);
    return;
  }
}

INSTANTIATE_TEST_SUITE_P(of_node, first_start, testing::Values(1, 2, 3));

} // namespace

} // namespace troupe::actors::simulation
