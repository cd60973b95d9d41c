#include "policies/store/interface/renewal_invariants.hpp"
#include "tests/support/violations.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::cluster {
namespace {

TEST(renewal_invariants, allow_only_the_transitions_of_a_window) {
  using enum window_phase;
  const std::set<std::pair<window_phase, window_phase>> allowed{
      {closed, opening},  {opening, open},   {opening, closing},  {open, closing},
      {closing, closing}, {closing, closed}, {recovering, closed}};
  for (const auto from : {closed, recovering, opening, open, closing})
    for (const auto to : {closed, recovering, opening, open, closing})
      EXPECT_EQ(tests::violation_of([=] { check_transition(from, to); }).empty(), allowed.contains({from, to}));
}

TEST(renewal_invariants, detect_a_revision_that_a_successor_could_reuse) {
  const auto violation_after = [](const auto& damage) {
    assigned_renewal renewal{.phase = window_phase::open,
                             .revision = 110,
                             .own_window = 100,
                             .applied_window = 100,
                             .reserved = 10,
                             .crash_guard = 112};
    damage(renewal);
    return tests::violation_of([&renewal] { check_assignment(renewal); });
  };
  using testing::HasSubstr;
  EXPECT_EQ(violation_after([](auto&) {}), "");
  EXPECT_THAT(violation_after([](auto& r) { r.phase = window_phase::closing; }), HasSubstr("only the leader"));
  EXPECT_THAT(violation_after([](auto& r) { r.applied_window = 105; }), HasSubstr("only the leader"));
  EXPECT_THAT(violation_after([](auto& r) { r.revision = 111; }), HasSubstr("reserved revision"));
  EXPECT_THAT(violation_after([](auto& r) { r.crash_guard = 109; }), HasSubstr("crash guard"));
}

TEST(renewal_invariants, detect_a_log_that_disagrees_with_memory) {
  EXPECT_EQ(tests::violation_of([] { check_logged_version(5, 9, /*is_same_version=*/true); }), "");
  EXPECT_EQ(tests::violation_of([] { check_logged_version(10, 9, /*is_same_version=*/false); }), "");
  EXPECT_NE(tests::violation_of([] { check_logged_version(9, 9, /*is_same_version=*/false); }), "");
  EXPECT_EQ(tests::violation_of([] { check_window_end(/*has_renewals_in_memory=*/false, 9, 9); }), "");
  EXPECT_NE(tests::violation_of([] { check_window_end(/*has_renewals_in_memory=*/true, 9, 9); }), "");
  EXPECT_NE(tests::violation_of([] { check_window_end(/*has_renewals_in_memory=*/false, 8, 9); }), "");
  EXPECT_EQ(tests::violation_of([] { check_response(9, /*missing_acks=*/0, 5); }), "");
  EXPECT_EQ(tests::violation_of([] { check_response(9, /*missing_acks=*/1, 9); }), "");
  EXPECT_NE(tests::violation_of([] { check_response(9, /*missing_acks=*/1, 8); }), "");
}

TEST(renewal_invariants, detect_a_recovery_that_changes_the_holder_or_shortens_a_lease) {
  const auto recover = [](std::string_view holder, int second) {
    constexpr auto lease = R"({{"spec":{{"holderIdentity":"{}","renewTime":"2026-01-01T00:00:{}.000000Z"}}}})";
    return tests::violation_of(
        [&] { check_recovered_lease(fmt::format(lease, "a", 30), fmt::format(lease, holder, second)); });
  };
  EXPECT_EQ(recover("a", 30), "");
  EXPECT_EQ(recover("a", 31), "");
  EXPECT_THAT(recover("a", 29), testing::HasSubstr("only extend"));
  EXPECT_THAT(recover("b", 31), testing::HasSubstr("holder"));
}

} // namespace
} // namespace troupe::policies::cluster
