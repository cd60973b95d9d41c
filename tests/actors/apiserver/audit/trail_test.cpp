#include "actors/apiserver/audit/journal.hpp"
#include "tests/actors/apiserver/audit/lines.hpp"

namespace troupe::actors::audit {
namespace {

using policies::audit::stage;

struct trail_test : audit_fixture {
  std::vector<policies::audit::event> noted() { return log->take(); }
  trail_ptr begin(policies::audit::stages omitted = {}) { return std::make_shared<trail>(log, event("/api"), omitted); }
  net::http::headers fields;
};

TEST_F(trail_test, an_answer_is_noted_with_its_code_and_names_the_event) {
  auto t = begin();
  t->answered(404, fields, std::make_shared<const std::string>(R"({"kind":"Status","reason":"NotFound"})"));
  t.reset();
  auto events = noted();
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[0].when, stage::request_received);
  EXPECT_EQ(events[1].when, stage::response_complete);
  EXPECT_EQ(events[1].code, 404);
  ASSERT_TRUE(events[1].status);
  EXPECT_EQ(fields.find("audit-id"), events[0].id);
}

TEST_F(trail_test, a_stream_is_noted_at_its_beginning_and_at_its_end) {
  auto t = begin();
  t->begun(200, fields);
  EXPECT_EQ(noted().back().when, stage::response_started);
  t.reset();
  auto last = noted();
  ASSERT_EQ(last.size(), 1U);
  EXPECT_EQ(last[0].when, stage::response_complete);
  EXPECT_EQ(last[0].code, 200);
}

TEST_F(trail_test, a_request_that_nobody_answers_is_a_panic) {
  begin().reset();
  auto events = noted();
  ASSERT_EQ(events.size(), 2U);
  EXPECT_EQ(events[1].when, stage::panic);
  EXPECT_EQ(events[1].code, 500);
}

TEST_F(trail_test, stages_can_be_left_out_and_ids_are_drawn) {
  policies::audit::stages omitted;
  omitted.add(stage::request_received);
  policies::audit::event nameless;
  trail(log, nameless, omitted).complete(200, nullptr);
  auto events = noted();
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].id.size(), 36U);
}

} // namespace
} // namespace troupe::actors::audit
