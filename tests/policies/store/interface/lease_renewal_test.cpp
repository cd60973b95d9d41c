#include "policies/store/interface/lease_renewal.hpp"
#include "policies/store/interface/renewal_invariants.hpp"
#include "tests/support/violations.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

std::string stored_lease(const std::string& second, const std::string& holder = "a", const std::string& label = "x") {
  return R"({"metadata":{"labels":{"time":")" + label + R"("},"managedFields":[{"time":")" + second +
         R"("}]},"spec":{"holderIdentity":")" + holder +
         R"(","leaseDurationSeconds":15,"renewTime":"2026-01-01T00:00:)" + second + R"(.000000Z"}})";
}

TEST(lease_renewal, is_plain_only_if_nothing_but_the_time_advances) {
  EXPECT_TRUE(plain_renewal(stored_lease("10"), stored_lease("11")) == std::chrono::seconds(15));
  EXPECT_FALSE(plain_renewal(stored_lease("10"), stored_lease("09")));
  EXPECT_FALSE(plain_renewal(stored_lease("10"), stored_lease("11", "b")));
  EXPECT_FALSE(plain_renewal(stored_lease("10"), stored_lease("11", "a", "y")));
  EXPECT_FALSE(plain_renewal(stored_lease("10", ""), stored_lease("11", "")));
  EXPECT_FALSE(plain_renewal("ciphertext", "ciphertext"));
}

TEST(lease_renewal, recovery_changes_a_held_lease_even_if_the_clock_is_behind) {
  EXPECT_TRUE(plain_renewal(stored_lease("10"), renewed_lease(stored_lease("10"), api::time_point()).value_or("")));
  EXPECT_FALSE(renewed_lease(stored_lease("10", ""), api::time_point()));
}

/// A recovery that violated an invariant would do so again under every later leader.
TEST(lease_renewal, recovery_accepts_every_time_that_a_client_can_store) {
  for (const std::string time : {"9999-12-31T23:59:59.999999Z", "9999-12-31T23:59:59.000000-10:00",
                                 "0000-01-01T00:00:00.000000Z", "2030-01-01T00:00:00.9999999Z"}) {
    const auto stored = R"({"spec":{"holderIdentity":"a","renewTime":")" + time + R"("}})";
    const auto recovered = renewed_lease(stored, api::time_point());
    ASSERT_TRUE(recovered) << time;
    EXPECT_EQ(tests::violation_of([&] { check_recovered_lease(stored, recovered.value()); }), "") << time;
  }
}

TEST(lease_renewal, only_nodes_and_elected_components_have_host_leases) {
  const std::string prefix(lease_objects_prefix);
  for (const auto* name : {"kube-node-lease/a", "kube-system/kube-scheduler"})
    EXPECT_TRUE(is_host_lease(prefix + name)) << name;
  for (const auto* name : {"", "kube-node-lease", "kube-system/operator", "default/kube-scheduler"})
    EXPECT_FALSE(is_host_lease(prefix + name)) << name;
}

TEST(lease_renewal, a_window_opens_only_in_an_idle_and_healthy_shard) {
  using namespace std::chrono_literals;
  window_conditions shard{.now = 10s, .last_write = 8s, .retry_at = 10s, .next_probe = 10s, .is_healthy = true};
  const auto step_with = [&](auto field, auto value) {
    auto changed = shard;
    changed.*field = value;
    return next_window_step(changed);
  };
  EXPECT_EQ(step_with(&window_conditions::last_write, 10s), window_step::probe_members);
  EXPECT_EQ(step_with(&window_conditions::next_probe, 11s), window_step::wait);
  for (const bool is_supported : {false, true}) {
    shard.is_supported = is_supported;
    EXPECT_EQ(step_with(&window_conditions::retry_at, 11s), window_step::wait);
    EXPECT_EQ(step_with(&window_conditions::is_healthy, false), window_step::wait);
  }
  EXPECT_EQ(step_with(&window_conditions::next_probe, 11s), window_step::open);
  EXPECT_EQ(step_with(&window_conditions::last_write, 8001ms), window_step::wait);
  EXPECT_EQ(step_with(&window_conditions::is_fenced, true), window_step::wait);
}

TEST(lease_renewal, a_malformed_window_reserves_the_most_revisions) {
  const renewal_window window{7, {"a", "b", "c"}};
  const auto stored = encode_renewal_window(window);
  EXPECT_EQ(decode_renewal_window(stored).revisions, 7);
  EXPECT_TRUE(decode_renewal_window(stored).keys == window.keys);
  for (std::size_t size = 0; size < stored.size(); ++size)
    EXPECT_EQ(decode_renewal_window(stored.substr(0, size)).revisions, renewal_window::revisions_max);
}

} // namespace
} // namespace troupe::policies::cluster
