#include "tests/actors/apiserver/audit/lines.hpp"

namespace troupe::actors::audit {
namespace {

using journal_test = audit_fixture;

TEST_F(journal_test, holds_events_until_somebody_writes_them) {
  log->add(event("/a"));
  log->add(event("/b"));
  auto waiting = log->take();
  ASSERT_EQ(waiting.size(), 2U);
  EXPECT_EQ(waiting[1].uri, "/b");
  EXPECT_TRUE(log->take().empty());
}

TEST_F(journal_test, drops_and_counts_what_is_too_much) {
  for (int i = 0; i < 100; ++i)
    log->add(event("/" + std::to_string(i)));
  auto kept = log->take().size();
  EXPECT_LT(kept, 10U);
  EXPECT_EQ(log->lost(), 100 - kept);
  EXPECT_NE(log->metrics().find("apiserver_audit_event_total 100\n"), std::string::npos) << log->metrics();
  log->add(event("/after"));
  EXPECT_EQ(log->take().size(), 1U) << "there is room again";
}

} // namespace
} // namespace troupe::actors::audit
