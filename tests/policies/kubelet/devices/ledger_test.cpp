#include "policies/kubelet/devices/ledger.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace troupe::policies::devices {
namespace {

using namespace std::chrono_literals;

const std::string gpu = "example.com/gpu";
const auto noon = *api::parse_time("2026-11-22T12:00:00Z");

struct devices_ledger : testing::Test {
  ledger all;
  devices_ledger() { all.list(gpu, {"a", "b", "c"}, {"x"}); }

  /// Gives the container devices, or says why not.
  std::string take(const asker& who, std::size_t count, const id_set& preferred = {}) {
    auto choice = all.choose(who, gpu, count);
    if (!choice) return choice.error().message();
    if (!*choice) return "has them";
    auto picked = choice->value().pick(preferred);
    all.give({who.pod, who.container, gpu, picked, {{"for", who.container}}});
    return fmt::format("{}", fmt::join(picked, " "));
  }
  std::string amounts() const {
    std::string out;
    for (auto& [resource, n] : all.amounts())
      out += fmt::format("{}/{} ", n.allocatable, n.capacity);
    return out;
  }
};

TEST_F(devices_ledger, containers_get_what_is_free_and_keep_it) {
  EXPECT_EQ(amounts(), "3/4 ");
  EXPECT_EQ(take({"p", "c", {}}, 2, {"b", "x"}), "a b") << "what is preferred goes first, if it works";
  EXPECT_EQ(take({"p", "c", {}}, 2), "has them");
  EXPECT_EQ(take({"p", "c", {}}, 1),
            R"(pod "p" container "c" changed request for resource "example.com/gpu" from 2 to 1)");
  EXPECT_EQ(take({"q", "c", {}}, 2),
            "requested number of devices unavailable for example.com/gpu. Requested: 2, Available: 1");
  all.keep_only({"q"});
  EXPECT_EQ(take({"q", "c", {}}, 2, {"c"}), "a c");
  ASSERT_EQ(all.of("q", "c").size(), 1u);
}

TEST_F(devices_ledger, init_containers_leave_their_devices_to_the_others) {
  EXPECT_EQ(take({"p", "init", {"init"}}, 3), "a b c");
  EXPECT_EQ(take({"p", "one", {"init"}}, 2), "a b");
  EXPECT_EQ(take({"p", "two", {"init"}}, 1), "c") << "not one that runs on with another container";
}

TEST_F(devices_ledger, without_a_plugin_nothing_works_and_then_nothing_is_there) {
  EXPECT_EQ(take({"p", "c", {}}, 1), "a");
  all.leave(gpu, noon);
  EXPECT_EQ(amounts(), "0/4 ");
  EXPECT_EQ(take({"q", "c", {}}, 1), "no healthy devices present; cannot allocate unhealthy devices example.com/gpu");
  all.expire(noon + 4min);
  EXPECT_EQ(amounts(), "0/4 ");
  all.expire(noon + 5min);
  EXPECT_EQ(amounts(), "0/0 ") << "so that the node's status says it";
  all.list(gpu, {"a", "b"}, {});
  EXPECT_EQ(take({"q", "c", {}}, 2),
            "requested number of devices unavailable for example.com/gpu. Requested: 2, Available: 1");
}

TEST_F(devices_ledger, what_was_given_outlives_the_process) {
  EXPECT_EQ(take({"p", "c", {}}, 1), "a");
  ledger next;
  next.restore(api::json::parse(api::json::serialize(all.checkpoint())).as_object());
  EXPECT_TRUE(next.knows(gpu));
  EXPECT_FALSE(next.knows("example.com/licence"));
  EXPECT_EQ(next.amounts().at(gpu).capacity, 0) << "until its plugin comes";
  ASSERT_EQ(next.of("p", "c").size(), 1u);
  EXPECT_EQ(api::string_at(next.of("p", "c")[0]->answer, {"for"}), "c");
  next.restore({});
}

} // namespace
} // namespace troupe::policies::devices
