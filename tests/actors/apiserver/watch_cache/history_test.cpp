#include "actors/apiserver/watch_cache/history.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::watch_cache {
namespace {

namespace mvcc = storage::mvcc;
const api::group_resource pods{"", "pods"};

mvcc::key_value_ptr kv(std::string ns, std::string name, std::int64_t revision) {
  mvcc::key_value x;
  x.key = api::storage_key(pods, {ns, name});
  x.mod_revision = revision;
  x.value = mvcc::make_bytes(R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":")" + name + R"(","namespace":")" +
                             ns + R"("}})");
  return std::make_shared<const mvcc::key_value>(std::move(x));
}
mvcc::event put(std::string ns, std::string name, std::int64_t revision) {
  return {mvcc::event_type::put, kv(std::move(ns), std::move(name), revision), {}};
}
mvcc::event gone(std::string ns, std::string name, std::int64_t revision) {
  mvcc::key_value x;
  x.key = api::storage_key(pods, {std::move(ns), std::move(name)});
  x.mod_revision = revision;
  return {mvcc::event_type::removal, std::make_shared<const mvcc::key_value>(std::move(x)), {}};
}

void load(history& h, const std::vector<mvcc::key_value_ptr>& kvs, std::int64_t revision) {
  h.load_page(kvs, history(pods, 0));
  h.finish_load(revision);
}

TEST(history, a_reload_shares_the_objects_that_have_not_changed) {
  history old(pods, 10), fresh(pods, 10);
  load(old, {kv("a", "x", 1), kv("a", "y", 2)}, 2);
  fresh.load_page({kv("a", "x", 1)}, old);
  fresh.load_page({kv("a", "y", 3)}, old);
  EXPECT_EQ(fresh.find({"a", "x"}).pointer(), old.find({"a", "x"}).pointer());
  EXPECT_EQ(fresh.find({"a", "y"})->revision(), 3);
}

TEST(history, keeps_few_earlier_versions_of_large_objects_but_all_of_the_last_batch) {
  const auto text = mvcc::make_bytes(R"({"data":")" + std::string(600'000, 'x') + R"("})");
  auto version = [&](std::int64_t revision) {
    auto large = *kv("a", "large", revision);
    large.value = text;
    return mvcc::event{mvcc::event_type::put, std::make_shared<const mvcc::key_value>(std::move(large)), {}};
  };
  const auto budget = std::make_shared<memory_budget>();
  budget->set_limit(256 << 20, "setting");
  history h(pods, 4096, nullptr, budget);
  std::vector<mvcc::event> burst;
  for (std::int64_t revision = 1; revision <= 70; ++revision) burst.push_back(version(revision));
  h.apply(burst, 70);
  EXPECT_EQ(h.oldest(), 0);
  h.apply({version(71)}, 71);
  EXPECT_EQ(h.events(), 4U) << "three versions with their frames fit into 4 MiB";
  EXPECT_EQ(h.oldest(), 71 - std::int64_t(h.events()));
}

TEST(history, a_batch_ends_at_its_size_limit_but_not_within_a_transaction) {
  history h(pods, 10);
  h.apply({put("a", "x", 1), put("a", "y", 1), put("a", "z", 2)}, 2);
  std::int64_t at = 0;
  EXPECT_EQ(h.after(at, {}, 100, 1).size(), 2u);
  EXPECT_EQ(h.after(at, {}, 100, 1).size(), 1u);
  EXPECT_EQ(at, 2);
}

TEST(history, tells_additions_from_changes_and_shows_the_last_state_of_what_is_gone) {
  history h(pods, 10);
  load(h, {kv("a", "old", 3)}, 5);
  h.apply({put("a", "old", 6), put("a", "new", 7), gone("a", "old", 8)}, 8);
  std::int64_t at = 5;
  auto events = h.after(at, {}, 100);
  ASSERT_EQ(events.size(), 3u);
  EXPECT_EQ(events[0]->type, event_type::modified);
  EXPECT_EQ(events[1]->type, event_type::added);
  EXPECT_EQ(events[2]->type, event_type::removed);
  EXPECT_EQ(events[2]->after->name(), "old");
  EXPECT_EQ(events[2]->after->revision(), 8) << "the last state goes under the revision of the removal";
  EXPECT_EQ(events[2]->before->revision(), 6);
  EXPECT_EQ(at, 8);
  EXPECT_EQ(h.list({}).first.size(), 1u);
}

TEST(history, what_leaves_a_selection_is_shown_as_it_was) {
  history h(pods, 10);
  load(h, {kv("a", "x", 3)}, 5);
  auto changed = kv("a", "x", 6);
  auto with_label = *changed;
  with_label.value = mvcc::make_bytes(
    R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","namespace":"a","labels":{"now":"another"}}})");
  h.apply({{mvcc::event_type::put, std::make_shared<const mvcc::key_value>(with_label), {}}}, 6);
  std::int64_t at = 5;
  auto event = h.after(at, {}, 100).at(0);
  EXPECT_EQ(*event->frame(event_type::removed),
            R"({"type":"DELETED","object":{"kind":"Pod","apiVersion":"v1","metadata":{"name":"x","namespace":"a",)"
            R"("resourceVersion":"6"}}})" "\n");
  EXPECT_NE(event->frame(event_type::modified)->find("another"), std::string::npos);
}

TEST(history, a_scope_hides_other_namespaces_and_names) {
  history h(pods, 10);
  load(h, {kv("a", "x", 1), kv("ab", "x", 2), kv("b", "x", 3)}, 3);
  EXPECT_EQ(h.list({"a", ""}).first.size(), 1u) << "a namespace is not the prefix of another";
  EXPECT_EQ(h.list({"a", "x"}).first.size(), 1u);
  EXPECT_EQ(h.list({"", "x"}).first.size(), 3u);
  EXPECT_EQ(h.list({"c", ""}).first.size(), 0u);
  const struct {
    scope where;
    std::size_t limit, given, beyond;
  } pages[] = {{{}, 1, 1, 2},        {{}, 3, 3, 0},        {{}, 9, 3, 0},
               {{"a", ""}, 1, 1, 0}, {{"", "x"}, 2, 2, 1}, {{"a", "x"}, 1, 1, 0}};
  for (auto& page : pages) {
    auto [items, beyond] = h.list(page.where, page.limit);
    EXPECT_EQ(items.size(), page.given) << page.where.ns << "/" << page.where.name << " " << page.limit;
    EXPECT_EQ(beyond, page.beyond) << page.where.ns << "/" << page.where.name << " " << page.limit;
  }
}

TEST(history, a_page_knows_how_many_follow_while_objects_come_and_go) {
  history h(pods, 10);
  load(h, {kv("a", "1", 1), kv("a", "2", 1), kv("b", "1", 1)}, 1);
  h.apply({put("a", "3", 2), put("a", "3", 3), put("c", "1", 4), gone("a", "1", 5), gone("b", "1", 6)}, 6);
  auto beyond = [&](const char* ns) { return h.list({ns, ""}, 1).second; };
  EXPECT_EQ(beyond("a"), 1u);
  EXPECT_EQ(beyond("b"), 0u);
  EXPECT_EQ(beyond("c"), 0u);
  EXPECT_EQ(beyond(""), 2u);
  h = history(pods, 10);
  load(h, {kv("c", "1", 7), kv("c", "2", 7)}, 7);
  EXPECT_EQ(beyond("c"), 1u);
}

TEST(history, the_events_of_one_revision_leave_together) {
  history h(pods, 10);
  load(h, {}, 1);
  h.apply({put("a", "x", 2), put("a", "y", 2), put("a", "z", 3)}, 3);
  std::int64_t at = 1;
  EXPECT_EQ(h.after(at, {}, 1).size(), 2u);
  EXPECT_EQ(at, 2);
  EXPECT_EQ(h.after(at, {}, 1).size(), 1u);
}

TEST(history, what_falls_out_of_the_window_can_not_be_resumed) {
  history h(pods, 2);
  load(h, {}, 1);
  for (std::int64_t r = 2; r <= 5; ++r) h.apply({put("a", "x", r)}, r);
  EXPECT_EQ(h.oldest(), 3);
  std::int64_t at = 3;
  EXPECT_EQ(h.after(at, {}, 10).size(), 2u);
}

TEST(history, old_events_can_be_forgotten_and_objects_stay) {
  history h(pods, 100);
  load(h, {}, 1);
  for (std::int64_t r = 2; r <= 5; ++r) h.apply({put("a", "x", r)}, r);
  h.forget(4);
  EXPECT_EQ(h.events(), 1u);
  EXPECT_EQ(h.oldest(), 4) << "a watch that has seen it can go on";
  EXPECT_EQ(h.size(), 1u);
  h.forget(9);
  EXPECT_EQ(h.oldest(), 5);
}

TEST(cached_event, is_encoded_once_for_each_way_to_see_it) {
  cached_event e(event_type::modified, {},
                 object_handle{api::object::parse(R"({"kind":"Pod","metadata":{"name":"x"}})")}, 4);
  auto frame = e.frame(event_type::modified);
  EXPECT_EQ(*frame, "{\"type\":\"MODIFIED\",\"object\":{\"kind\":\"Pod\",\"metadata\":{\"name\":\"x\"}}}\n");
  EXPECT_EQ(frame.get(), e.frame(event_type::modified).get());
  EXPECT_NE(frame.get(), e.frame(event_type::added).get());
}

} // namespace
} // namespace troupe::actors::watch_cache
