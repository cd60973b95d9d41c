#include "actors/cluster/link/reachable.hpp"
#include "actors/cluster/link/wire_types.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/streams/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/make_message.hpp>
#include <gtest/gtest.h>

namespace troupe::actors::link {
namespace {

TEST(claimed_ids_test, a_seed_shortens_the_history_but_keeps_the_latest_id) {
  int shortened = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const policies::chaos::tiny_limits limits(seed);
    claimed_ids ids("own");
    for (const auto* id : {"a", "b", "c", "d", "e"})
      EXPECT_TRUE(ids.claim(id, 1));
    EXPECT_FALSE(ids.claim("e", 2));
    shortened += ids.claim("a", 2) ? 1 : 0;
  }
  EXPECT_GT(shortened, 0);
}

TEST(link_judge, a_worker_cannot_use_the_interface_of_an_actor_that_wrote_to_it) {
  using net::link::verdict;
  const auto claims = std::make_shared<claimed_ids>("own");
  const auto offered = std::make_shared<reachable>();
  offered->allow(5);
  const auto of_worker = judge_for({3, "w", false}, claims, offered);
  const auto of_server = judge_for({2, "b", true}, claims, offered);
  net::link::frame inbound;
  inbound.to = 6;
  inbound.types = "@<>+@atom+@u32";
  EXPECT_EQ(of_worker(inbound), verdict::close);
  inbound.to_writer = true;
  EXPECT_EQ(of_worker(inbound), verdict::pass);
  for (const auto* names : {"@<>+@atom+troupe/roster", "@<>+@atom+troupe/call", "@<>+@atom+@str+@strong_actor_ptr",
                            "@<>+@atom", "@<>+@down", "@<>+@error"}) {
    inbound.types = names;
    EXPECT_EQ(of_worker(inbound), verdict::drop) << names;
    EXPECT_EQ(of_server(inbound), verdict::pass) << names;
  }
  inbound.to = 5;
  EXPECT_EQ(of_worker(inbound), verdict::pass);
  inbound.is_unrequested = true;
  EXPECT_EQ(of_worker(inbound), verdict::drop);
  EXPECT_EQ(of_server(inbound), verdict::pass);
}

/// Runs the filter of a link to a worker. The worker was offered actor 5, and actor 6 has sent it request 1.
struct worker_frames : ::testing::Test {
  struct encoder_config : caf::actor_system_config {
    encoder_config() {
      set("scheduler.policy", caf::atom("testing"));
      add_wire_types(*this);
    }
  };

  template <class... Ts> std::string encode(const Ts&... values) {
    std::vector<char> out;
    caf::binary_serializer sink(sys, out);
    EXPECT_FALSE(sink(values...));
    return {out.begin(), out.end()};
  }
  template <class... Ts> std::string content(Ts... values) { return encode(caf::make_message(std::move(values)...)); }
  std::string type_names(const std::string& names) { return encode(std::uint16_t{0}, "@<>+" + names); }
  std::string process(char filler) { return encode(caf::atom("default")) + std::string(24, filler); }
  std::string framed(std::uint32_t op, const std::string& body, std::uint64_t to = 0, std::uint64_t id = 0) {
    return encode(op << 24, static_cast<std::uint32_t>(body.size()), id, std::uint64_t{6}, to) + body;
  }
  std::string one_way(const std::string& body) { return framed(2, '\0' + body, 5); }
  std::string as_response(const std::string& body) { return framed(2, '\0' + body, 6, (std::uint64_t{1} << 63) + 1); }
  std::string as_down(const std::string& reason) { return framed(5, process('w') + process('o') + reason); }

  std::string filtered(const std::string& handshake, const std::string& input, bool control_plane = false) {
    const auto offered = std::make_shared<reachable>();
    offered->allow(5);
    net::link::basp_filter subject(judge_for({3, "w", control_plane}, std::make_shared<claimed_ids>("own"), offered));
    const auto raw = [](const std::string& s) { return std::vector<unsigned char>(s.begin(), s.end()); };
    EXPECT_TRUE(subject.outbound(raw(framed(0, process('o')) + framed(2, "request", 7, 1))));
    const auto all = handshake + input;
    std::vector<unsigned char> seen;
    for (std::size_t at = 0; at < all.size(); at += 100)
      if (!subject.inbound(raw(all.substr(at, 100)), seen)) return "closed";
    if (seen == raw(all)) return "passed";
    return seen == raw(handshake) ? "dropped" : "passed in part";
  }
  std::string from_worker(const std::string& input) { return filtered(framed(1, process('w')), input); }

  encoder_config wire_settings;
  caf::actor_system sys{wire_settings};
};

TEST_F(worker_frames, valid_messages_pass_and_truncated_ones_do_not) {
  actors::apiserver::call full;
  full.what = actors::apiserver::verb::connect;
  full.who.groups.emplace_back("group");
  full.who.extra["key"].emplace_back("value");
  full.query.emplace("dryRun", "All");
  full.body.assign(70'000, 'x');
  const caf::error failed = actors::make_error(actors::errc::unavailable, std::string(1'000, 'x'));
  const std::vector<std::string> valid{
      encode(caf::message()),
      content(caf::atom("call"), actors::share(full)),
      content(caf::atom("list"), actors::share(actors::watch_cache::list_query{})),
      content(caf::atom("watch"), actors::share(actors::watch_cache::watch_query{}), caf::actor()),
      content(caf::atom("data"), actors::streams::channel::resize, std::string("text")),
      content(caf::atom("offer"), std::string("role"), caf::strong_actor_ptr()),
      content(true, std::uint32_t{1}, std::uint64_t{2}, std::int64_t{3}),
      content(failed),
      type_names("troupe/node_metrics") + encode(std::string("{}")),
      type_names("@actor") + encode(std::uint64_t{7}) + process('w')};
  for (const auto& each : valid) {
    SCOPED_TRACE(each.substr(3, 40));
    EXPECT_EQ(from_worker(one_way(each) + as_response(each)), "passed");
    EXPECT_NE(from_worker(one_way(each.substr(0, each.size() - 1))), "passed");
  }
  EXPECT_EQ(from_worker(as_down(encode(failed)) + as_down(encode(caf::error()))), "passed");
}

TEST_F(worker_frames, deeply_nested_errors_are_rejected) {
  std::string nested;
  for (int level = 0; level < 100; ++level)
    nested += encode(std::uint8_t{1}, caf::atom("troupe")) + type_names("@error");
  nested += encode(caf::error());
  EXPECT_EQ(from_worker(one_way(type_names("@error") + nested)), "dropped");
  EXPECT_EQ(from_worker(as_response(type_names("@error") + nested)), "dropped");
  EXPECT_EQ(from_worker(as_down(nested)), "closed");
  EXPECT_EQ(from_worker(as_down("")), "closed");
}

TEST_F(worker_frames, other_types_pass_only_from_the_control_plane) {
  for (const auto* type : {"@charbuf", "@config_value", "@message", "@down", "@timeout", "@group", "@strvec",
                           "troupe/txn", "troupe/raft", "troupe/event_batch", "troupe/reply"}) {
    const auto body = type_names(type) + "\xff\xff\xff\xff\x0f";
    const auto in_error = type_names("@error") + encode(std::uint8_t{1}, caf::atom("troupe")) + body;
    EXPECT_EQ(from_worker(one_way(body) + as_response(body) + one_way(in_error)), "dropped") << type;
    EXPECT_EQ(filtered(framed(1, process('w')), one_way(body), true), "passed") << type;
  }
}

TEST_F(worker_frames, enums_counts_and_sizes_are_checked) {
  std::vector<actors::apiserver::call> invalid(3);
  invalid.at(0).what = static_cast<actors::apiserver::verb>(9);
  invalid.at(1).who.groups.resize(1'025);
  invalid.at(2).body.assign(std::size_t{8} << 20, 'x');
  for (const auto& each : invalid)
    EXPECT_EQ(from_worker(one_way(content(caf::atom("call"), actors::share(each)))), "dropped");
  EXPECT_EQ(from_worker(one_way(type_names("troupe/channel") + '\5')), "dropped");
}

TEST_F(worker_frames, handles_of_other_nodes_are_dropped) {
  const auto prefix = type_names("@actor") + encode(std::uint64_t{7});
  EXPECT_EQ(from_worker(as_response(prefix + process('o'))), "dropped");
  EXPECT_EQ(from_worker(as_response(prefix + process('x'))), "dropped");
}

TEST_F(worker_frames, a_valid_handshake_must_come_first) {
  EXPECT_EQ(filtered("", one_way(content(true))), "closed");
  EXPECT_EQ(filtered(framed(1, process('\0')), ""), "closed");
  EXPECT_EQ(filtered(framed(1, encode(caf::atom("uri")) + std::string(24, 'w')), ""), "closed");
  EXPECT_EQ(filtered(framed(0, process('w') + std::string(1'000, '\0')), ""), "closed");
}

} // namespace
} // namespace troupe::actors::link
