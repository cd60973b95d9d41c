#include "actors/cluster/link/trailer.hpp"
#include "actors/framework/base/stamp.hpp"
#include "actors/framework/informer/cause.hpp"
#include "net/link/basp_filter.hpp"
#include "tests/actors/cluster/link/host.hpp"
#include <random>

namespace troupe::actors::link {
namespace {

TEST(link_trailer, round_trips_and_rejects_truncated_input) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    std::mt19937_64 generator(seed);
    const tracing::context cause{{generator(), 1}, generator(), 5, 0, 3, seed % 2 == 0};
    auto encoded = encode_trailer({generator(), "pod", cause, {{generator(), cause}}});
    const auto decoded = decode_trailer(encoded, 9).value();
    EXPECT_EQ(encode_trailer(decoded), encoded);
    EXPECT_EQ(decoded.cause.arrived_ns, 9);
    EXPECT_FALSE(decode_trailer(std::string_view(encoded).substr(0, generator() % encoded.size()), 9));
    encoded[generator() % encoded.size()] ^= static_cast<char>(seed * 5);
    EXPECT_GE(decode_trailer(encoded, 9).value_or(trailer()).cause.caused_ns, 0);
  }
}

TEST(link_trailer, any_payload_is_rejected_or_decodes_within_bounds) {
  int accepted = 0;
  for (std::uint64_t seed = 0; seed < 2'000; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 generator(seed);
    const auto random_cause = [&] {
      const auto time = static_cast<std::int64_t>(generator());
      return tracing::context{{0, generator() % 3}, generator(), time, 0, static_cast<std::uint16_t>(generator())};
    };
    trailer sent{generator(), "pod", random_cause()};
    for (auto left = generator() % 4; left > 0; --left)
      sent.changes.push_back({generator(), random_cause()});
    const auto body = encode_trailer(sent) + std::string(generator() % 3, 'x'); // Later releases may add fields.
    auto bytes = "content" + body + std::string(3, '\0') + static_cast<char>(body.size());
    const auto corruptions = seed % 8;
    for (std::uint64_t i = 0; i < corruptions; ++i)
      bytes[generator() % bytes.size()] = static_cast<char>(generator());

    std::string_view payload = bytes;
    const auto encoded = net::link::take_trailer(payload);
    const auto decoded = decode_trailer(encoded, 9);
    ASSERT_TRUE(corruptions > 0 || (payload == "content" && decoded && decoded->changes.size() == sent.changes.size()));
    if (!decoded) continue;
    ++accepted;
    EXPECT_EQ(payload.size() + encoded.size() + 4, bytes.size());
    EXPECT_LT(decoded->sender_kind.size() + decoded->changes.size(), encoded.size());
    auto causes = decoded->changes;
    causes.push_back({0, decoded->cause});
    for (const auto& each : causes) {
      EXPECT_TRUE(each.cause.caused_ns >= 0 && each.cause.caused_ns <= std::int64_t{1} << 61);
      EXPECT_LE(each.cause.age, 1 << 15);
      EXPECT_EQ(each.cause.arrived_ns, each.cause ? 9 : 0);
    }
  }
  EXPECT_GT(accepted, 250); // Some corrupted input must reach the checks.
}

struct stamp_recorder_state {
  static inline const char* name = "recorder";
};
using recorded_stamps = reloadable<std::vector<message_stamp>>;

caf::behavior stamp_recorder(stateful<stamp_recorder_state>* self, const recorded_stamps& seen) {
  return {[self, seen](int) {
            auto all = seen.get();
            all.push_back(*stamp_of(*self->current_mailbox_element()));
            seen.set(std::move(all));
          },
          [](const caf::actor& next) { actors::notify(next, 1); },
          [](event_atom, const shared<watch_cache::event_batch>&) {}};
}

/// A server and a worker, which each offer a recorder to the other.
struct traced_link : testing::Test {
  void SetUp() override {
    server.offer("fitness/test", server.owned.emplace_back(server.sys.spawn(stamp_recorder, at_server)));
    worker.offer("kubelet/w", worker.owned.emplace_back(worker.sys.spawn(stamp_recorder, at_worker)));
    server.knows({server.record(), worker.record()});
    worker.knows({server.record()});
    ASSERT_TRUE(server.finds("kubelet/w") && worker.finds("fitness/test"));
  }
  static tracing::context begin_trace(host& at, std::uint64_t id) {
    return tracing::span_buffer::of(at.sys)->begin({0, id}, tracing::trace_kind::requested, 60s);
  }
  static void send_traced(host& from, const std::string& role, std::uint64_t id) {
    const auto receiver = from.find(role);
    const tracing::scope span(from.sys, begin_trace(from, id), "test");
    actors::notify(from.owned.front(), receiver);
  }

  recorded_stamps at_server, at_worker;
  host server{node_identity{1, "a", true}}, worker{node_identity{3, "w", false}};
};

TEST_F(traced_link, a_worker_continues_a_trace_but_cannot_start_one) {
  send_traced(server, "kubelet/w", 7);
  ASSERT_TRUE(eventually([&] { return at_worker.get().size() == 1; }));
  EXPECT_EQ(at_worker.get()[0].cause.trace.low, 7U);
  send_traced(worker, "fitness/test", 7);
  send_traced(worker, "fitness/test", 8);
  ASSERT_TRUE(eventually([&] { return at_server.get().size() == 2; }));
  const auto seen = at_server.get();
  EXPECT_EQ(seen[0].cause.trace.low, 7U);
  EXPECT_NE(seen[0].cause.arrived_ns, 0);
  EXPECT_EQ(seen[1].cause.trace.low, 0U);
  EXPECT_STREQ(seen[1].sender.kind, "recorder");
  EXPECT_EQ(seen[1].sender.id, worker.owned.front().id());
}

TEST_F(traced_link, a_worker_gets_only_the_causes_of_the_changes_that_it_receives) {
  const api::json::object metadata{{"name", "web"}, {"uid", "u"}};
  const object_handle pod{api::object::make({{"kind", "Pod"}, {"metadata", metadata}}, 5)};
  const auto key = informer::change_key(*pod, false);
  for (const auto each : {key + 1, key})
    tracing::span_buffer::of(server.sys)->add_cause(each, begin_trace(server, 7));
  auto for_worker = begin_trace(server, 7);
  for_worker.span = 42;
  tracing::span_buffer::of(server.sys)->add_cause(informer::delivery_key(key, worker.sys.node()), for_worker);
  watch_cache::event_batch batch;
  batch.events.push_back(
      std::make_shared<const watch_cache::cached_event>(watch_cache::event_type::added, object_handle(), pod, 5));
  actors::notify(server.find("kubelet/w"), event_atom::value, share(std::move(batch)));
  const auto spans = tracing::span_buffer::of(worker.sys);
  EXPECT_TRUE(eventually([&] { return spans->find_cause(key).trace.low == 7; }));
  EXPECT_EQ(spans->find_cause(key).span, 42U);
  EXPECT_FALSE(spans->find_cause(key + 1));
}

} // namespace
} // namespace troupe::actors::link
