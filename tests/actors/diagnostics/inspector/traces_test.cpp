#include "actors/framework/base/send.hpp"
#include "tests/actors/diagnostics/inspector/fixture.hpp"
#include <fmt/format.h>

namespace troupe::actors::inspector {
namespace {

using lines = std::shared_ptr<std::vector<std::string>>;
struct notebook_state { static inline const char* name = "notebook"; };
caf::behavior notebook(stateful<notebook_state>*, lines to) {
  return {[=](data_atom, const std::string& line) { to->push_back(line); },
          [=](data_atom, const object_handle& o) { to->push_back(std::string(o->name())); }};
}

struct trace_test : inspector_test {
  lines written = std::make_shared<std::vector<std::string>>();
  caf::actor book = own(sys.spawn(notebook, written));

  void write(const std::string& line) { self->send(book, data_atom::value, line); }
  json::array found(json::object conditions = {}, std::string_view session = "s") {
    conditions["what"] = "trace";
    conditions["session"] = session;
    auto told = ask(conditions);
    EXPECT_EQ(api::string_at(told, {"error"}), "");
    auto* all = api::array_at(told, {"messages"});
    dropped += api::int_at(told, {"dropped"});
    return all ? *all : json::array();
  }
  json::object order(std::string_view what, std::uint64_t id, std::int64_t seconds = 60) {
    return ask({{"what", what}, {"id", id}, {"seconds", seconds}, {"by", "jane"}});
  }
  std::int64_t dropped = 0;
};

TEST_F(trace_test, a_message_is_shown_with_its_receiver_sender_and_type_but_not_what_it_says) {
  run();
  json::object of_book{{"actor", book.id()}};
  EXPECT_TRUE(found(of_book).empty());
  write("the secret");
  run();
  auto all = found(of_book);
  ASSERT_EQ(all.size(), 1U);
  EXPECT_EQ(api::int_at(all[0], {"receiver", "id"}), static_cast<std::int64_t>(book.id()));
  EXPECT_EQ(api::string_at(all[0], {"receiver", "name"}), "notebook");
  EXPECT_EQ(api::int_at(all[0], {"sender", "id"}), static_cast<std::int64_t>(self->id()));
  EXPECT_EQ(api::string_at(all[0], {"type"}), "data(string)");
  EXPECT_EQ(api::int_at(all[0], {"bytes"}), 10);
  EXPECT_TRUE(api::find(all[0], {"waitedNs"}));
  EXPECT_THAT(json::serialize(all), testing::Not(testing::HasSubstr("secret")));
  EXPECT_TRUE(found(of_book).empty()) << "each once";
}

TEST_F(trace_test, messages_are_found_by_kind_type_and_object) {
  auto thing = [](const char* name) {
    return object_handle(api::object::make({{"metadata", json::object{{"namespace", "shop"}, {"name", name}}}}));
  };
  found({{"role", "notebook"}}, "role");
  found({{"type", "object"}}, "type");
  found({{"object", "shop/b"}}, "object");
  found({{"role", "somebody"}}, "nobody");
  self->send(book, data_atom::value, thing("a"));
  self->send(book, data_atom::value, thing("b"));
  write("c");
  run();
  EXPECT_EQ(found({{"role", "notebook"}}, "role").size(), 3U);
  EXPECT_EQ(found({{"type", "object"}}, "type").size(), 2U);
  auto just_b = found({{"object", "shop/b"}}, "object");
  ASSERT_EQ(just_b.size(), 1U);
  EXPECT_EQ(json::serialize(just_b[0].at("objects")), "[\"shop/b\"]");
  EXPECT_EQ(found({{"role", "somebody"}}, "nobody").size(), 0U);
}

TEST_F(trace_test, it_is_told_how_many_actors_match) {
  run();
  auto receivers = [&](json::object conditions) {
    conditions["what"] = "trace";
    conditions["session"] = json::serialize(conditions);
    auto told = ask(conditions);
    return api::find(told, {"receivers"}) ? api::int_at(told, {"receivers"}) : -1;
  };
  EXPECT_EQ(receivers({{"role", "notebook"}}), 1);
  EXPECT_EQ(receivers({{"role", "nosuch"}}), 0);
  EXPECT_EQ(receivers({{"actor", 999'999}}), 0);
  EXPECT_EQ(receivers({}), -1) << "all";
}

TEST_F(trace_test, more_than_the_limit_is_dropped_and_counted) {
  found({{"limit", 10}, {"role", "notebook"}});
  for (int i = 0; i < 2'000; ++i) write("x");
  run();
  auto all = found({{"role", "notebook"}}).size();
  EXPECT_GE(all, 5U);
  EXPECT_LT(all, 1'000U);
  EXPECT_EQ(static_cast<std::int64_t>(all) + dropped, 2'000);
  EXPECT_EQ(written->size(), 2'000U) << "a trace changes nothing";
}

TEST_F(trace_test, a_trace_that_nobody_asks_for_ends) {
  for (auto* session : {"a", "b", "c", "d"}) found({}, session);
  auto refused = ask({{"what", "trace"}, {"session", "e"}});
  EXPECT_THAT(api::string_at(refused, {"error"}), testing::HasSubstr("too many active traces (the limit is 4)"));
  pass(3s);
  found({}, "a");
  pass(3s);
  write("x");
  run();
  EXPECT_FALSE(found({}, "a").empty()) << "it was asked for in time";
  for (auto* session : {"b", "c", "d"}) EXPECT_TRUE(found({}, session).empty()) << "begun anew";
}

TEST_F(trace_test, actors_that_come_later_are_traced_as_well_and_the_inspector_never) {
  found();
  auto late = own(sys.spawn(notebook, written));
  self->send(late, data_atom::value, "x");
  run();
  std::set<std::int64_t> receivers;
  for (auto& m : found()) receivers.insert(api::int_at(m, {"receiver", "id"}));
  EXPECT_TRUE(receivers.contains(static_cast<std::int64_t>(late.id())));
  EXPECT_FALSE(receivers.contains(static_cast<std::int64_t>(one.id())));
}

TEST_F(trace_test, a_paused_actor_keeps_its_mail_in_order_until_it_is_resumed) {
  run();
  EXPECT_THAT(api::string_at(order("pause", book.id()), {"done"}), testing::HasSubstr("is paused for 60 seconds"));
  for (auto* line : {"1", "2", "3"}) write(line);
  self->send<caf::message_priority::high>(book, data_atom::value, "urgent");
  run();
  EXPECT_TRUE(written->empty());
  EXPECT_EQ(find(actors(), "notebook")->mailbox, 4U);
  EXPECT_THAT(api::string_at(order("resume", book.id()), {"done"}), testing::HasSubstr("was resumed"));
  run();
  EXPECT_THAT(*written, testing::UnorderedElementsAre("1", "2", "3", "urgent"));
  std::erase(*written, "urgent");
  EXPECT_THAT(*written, testing::ElementsAre("1", "2", "3"));
  write("4");
  run();
  EXPECT_EQ(written->back(), "4");
  EXPECT_THAT(api::string_at(order("resume", book.id()), {"error"}), testing::HasSubstr("is not paused"));
  pass(61s); // The lease comes to an end when nobody is held any more.
  write("5");
  run();
  EXPECT_EQ(written->back(), "5");
}

TEST_F(trace_test, a_paused_actor_looks_like_it_and_tells_what_waits) {
  run();
  EXPECT_FALSE(find(actors(), "notebook")->paused);
  order("pause", book.id());
  write("1");
  run();
  EXPECT_TRUE(find(actors(), "notebook")->paused);
  auto told = ask({{"what", "actor"}, {"id", book.id()}});
  EXPECT_TRUE(api::bool_at(told, {"actor", "paused"}));
  EXPECT_EQ(json::serialize(told["waiting"]), R"j([{"type":"data(string)","count":1}])j");
  EXPECT_EQ(api::string_at(told, {"stateError"}), "the actor is paused");
  for (auto* bond : {"monitors", "monitoredBy", "linkedWith", "asks"}) EXPECT_TRUE(api::array_at(told, {bond})) << bond;
  order("resume", book.id());
  run();
  EXPECT_THAT(*written, testing::ElementsAre("1"));
  told = ask({{"what", "actor"}, {"id", dir.id()}});
  EXPECT_EQ(json::serialize(told["waiting"]), "[]");
  EXPECT_TRUE(api::find(told, {"state"}));
}

TEST_F(trace_test, a_pause_ends_by_itself_and_lasts_longer_if_it_is_renewed) {
  run();
  order("pause", book.id(), 10);
  write("1");
  pass(8s);
  order("pause", book.id(), 10);
  pass(8s);
  EXPECT_TRUE(written->empty());
  pass(3s);
  EXPECT_THAT(*written, testing::ElementsAre("1"));
}

TEST_F(trace_test, an_actor_that_is_paused_can_be_ended) {
  run();
  order("pause", book.id());
  caf::anon_send_exit(book, caf::exit_reason::kill);
  run();
  EXPECT_FALSE(find(actors(), "notebook"));
  pass(61s);
}

TEST_F(trace_test, whom_others_need_to_go_on_is_not_paused) {
  start_store();
  for (auto* kind : {"store", "directory"}) {
    auto s = actors();
    auto* a = find(s, kind);
    ASSERT_TRUE(a) << kind;
    EXPECT_THAT(api::string_at(order("pause", a->id), {"error"}), testing::HasSubstr("cannot be paused")) << kind;
  }
  EXPECT_THAT(api::string_at(order("pause", one.id()), {"error"}), testing::HasSubstr("cannot be paused"));
  EXPECT_THAT(api::string_at(order("pause", book.id(), 0), {"error"}), testing::HasSubstr("1 to 600 seconds"));
  EXPECT_THAT(api::string_at(order("pause", 999'999), {"error"}), testing::HasSubstr("no actor"));
}

/// Asks the notebook, and gets its answer late.
struct reader_state { static inline const char* name = "reader"; std::string said; };
caf::behavior reader(stateful<reader_state>* self, caf::actor asked) {
  return {[=](start_atom) {
            self->request(asked, 100s, read_atom::value)
              .then([=](const std::string& text) { self->state.said = text; },
                    [=](caf::error& e) { self->state.said = text_of(e); });
          },
          [=](read_atom) { return self->state.said; },
          [=](run_atom) { self->after("tick", 1s, [self] { self->state.said = "ticked"; }); }};
}

struct drain_test : trace_test {
  json::object fetch(std::uint64_t id, bool end = false) {
    return ask({{"what", "drain"}, {"id", id}, {"end", end}, {"by", "jane"}});
  }
  /// All that is taken out, until it is over.
  json::array drained(std::uint64_t id) {
    json::array out;
    for (int i = 0; i < 100; ++i) {
      auto told = fetch(id);
      EXPECT_EQ(api::string_at(told, {"error"}), "");
      for (auto& m : *api::array_at(told, {"messages"})) out.push_back(m);
      done = api::string_at(told, {"done"});
      if (api::bool_at(told, {"over"})) return out;
    }
    ADD_FAILURE() << "it never ends";
    return out;
  }
  std::optional<std::string> ask_state(const caf::actor& of) {
    return actor_fixture::ask<std::string>(of, read_atom::value);
  }
  std::string done;
};

TEST_F(drain_test, what_waits_is_told_and_never_handled_and_the_actor_goes_on) {
  run();
  order("pause", book.id());
  constexpr int flood = 5'000; // More than there is room for between two questions.
  for (int i = 0; i < flood; ++i) write("the secret");
  self->send<caf::message_priority::high>(book, data_atom::value, "urgent");
  run();
  auto all = drained(book.id());
  ASSERT_EQ(all.size(), flood + 1U);
  EXPECT_EQ(done, fmt::format("5001 messages were removed from the mailbox of actor {}; the senders of 0 requests were "
                              "notified",
                              book.id()));
  auto& first = all[1];
  EXPECT_EQ(api::string_at(first, {"type"}), "data(string)");
  EXPECT_EQ(api::int_at(first, {"sender", "id"}), static_cast<std::int64_t>(self->id()));
  EXPECT_FALSE(api::find(first, {"handledNs"}));
  EXPECT_THAT(json::serialize(all), testing::HasSubstr("waitedNs")) << "of most that came after the pause";
  EXPECT_THAT(json::serialize(all), testing::Not(testing::HasSubstr("secret")));
  EXPECT_TRUE(written->empty());
  write("after");
  run();
  EXPECT_THAT(*written, testing::ElementsAre("after"));
  pass(61s);
}

TEST_F(drain_test, an_actor_keeps_its_answers_and_timers_and_who_asks_it_is_told) {
  auto asked = own(sys.spawn(silent)), asks = own(sys.spawn(reader, asked)), other = own(sys.spawn(reader, asks));
  actors::notify(asks, run_atom::value);
  run();
  order("pause", asks.id());
  actors::notify(other, start_atom::value); // A request, whose answer would never come.
  pass(2s);                                 // The timer of the paused one.
  EXPECT_EQ(drained(asks.id()).size(), 1U);
  run();
  EXPECT_THAT(*ask_state(other), testing::HasSubstr("from the mailbox of reader"));
  EXPECT_EQ(*ask_state(asks), "ticked");
  pass(61s);
}

TEST_F(drain_test, an_actor_goes_on_if_nobody_fetches_any_more) {
  run();
  order("pause", book.id());
  write("1");
  fetch(book.id());
  for (int i = 0; i < 3'000; ++i) write("2");
  pass(11s);
  EXPECT_EQ(written->size(), 3'000U - drain_room + 1) << "what there was room for was taken out";
  write("3");
  run();
  EXPECT_EQ(written->back(), "3");
  EXPECT_THAT(api::string_at(fetch(one.id()), {"error"}), testing::HasSubstr("cannot be paused"));
  pass(61s);
}

} // namespace
} // namespace troupe::actors::inspector
