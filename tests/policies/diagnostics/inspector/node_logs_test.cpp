#include "policies/diagnostics/inspector/node_logs.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::inspection {
namespace {

TEST(node_logs, filters_apply_before_the_tail_and_find_a_restarted_actor) {
  std::vector<actor_sample> running(1);
  running[0].id = 9;
  running[0].name = "controller";
  running[0].label = "controller/job";
  running[0].component = "controller-manager";
  const api::time_point later(std::chrono::seconds(5));
  const std::vector<node_log_line> lines{{{}, 4, 3, "controller", "controller/job", "controller: crashed"},
                                         {later, 2, 0, "http", "", "link: up"}};
  const auto only = [&](const node_log_query& query) {
    const auto found = build_log_report({lines}, query, running).lines;
    return found.size() == 1 ? static_cast<int>(found[0].actor_id) : -1;
  };
  EXPECT_EQ(only({.component = "controller-manager", .tail = 1}), 3);
  EXPECT_EQ(only({.actor = "controller/job"}), 3);
  EXPECT_EQ(only({.level = 3}), 3);
  EXPECT_EQ(only({.component = "link"}), 0);
  EXPECT_EQ(only({.tail = 1}), 0);
  EXPECT_EQ(only({.since = later}), 0);
}

TEST(node_logs, hides_credentials_and_control_characters) {
  const auto shown = [](const char* message) {
    const node_log_line line{.message = message};
    return build_log_report({.lines = {line}}, {}, {}).lines.at(0).message;
  };
  for (const auto* message :
       {"join troupe1.eyJhunter2", "Authorization: Bearer hunter2hunter2", "password=\"a hunter2\"",
        "https://me:hunter2@host/", "/blob?X-Amz-Signature=hunter2&a=b", R"({"token": "hunter2"})",
        "eyJhbGciOiJ9.hunter2.x", "-----BEGIN EC PRIVATE KEY-----\nhunter2"})
    EXPECT_EQ(shown(message).find("hunter2"), std::string::npos) << message;
  EXPECT_EQ(shown("registrar: token_created host=troupe1.lan"), "registrar: token_created host=troupe1.lan");
  EXPECT_EQ(shown("a\n\x1b[2J").find_first_of("\n\x1b"), std::string::npos);
}

TEST(node_logs, keeps_the_audit_lines_of_actions_and_denials) {
  EXPECT_TRUE(is_polling_audit(R"(inspector: audit user="a" verb=GET path="/x" allowed=true address=b)"));
  EXPECT_FALSE(is_polling_audit(R"(inspector: audit user="a" verb=GET path="/x allowed=true" allowed=false)"));
  EXPECT_FALSE(is_polling_audit(R"(inspector: audit user="a" verb=POST path="/x verb=GET " allowed=true)"));
}

TEST(node_logs, a_cursor_survives_an_outage_and_detects_a_restart) {
  std::mt19937 random(1);
  const auto down = decode_nodes<log_report>(api::parse_or_empty(R"({"nodes":[{"node":7,"error":"down"}]})"));
  for (int i = 0; i < 100; ++i) {
    const auto run = static_cast<std::int64_t>(random());
    const std::uint64_t position = random();
    api::json::object response;
    response["nodes"].emplace_array().push_back(api::json::object{{"node", 7}, {"run", run}, {"next", position}});
    node_log_reader reader;
    EXPECT_FALSE(reader.accept(decode_nodes<log_report>(response)).failed);
    EXPECT_EQ(reader.accept(down).notices.size(), 1U);
    EXPECT_TRUE(reader.accept(down).notices.empty());
    const logs_query parameters{.tail = "0", .cursor = reader.cursor()};
    EXPECT_EQ(parse_node_log_query(parameters, 7, run, {}).value().from, position);
    EXPECT_EQ(parse_node_log_query(parameters, 8, run, {}).value().tail, 0U);
    const auto restarted = parse_node_log_query(parameters, 7, run + 1, {}).value();
    EXPECT_TRUE(restarted.restarted && restarted.from == 0 && restarted.tail > 0);
  }
}

TEST(node_logs, rejects_invalid_parameters) {
  for (const auto* name : {"level", "tail", "since", "cursor"}) {
    api::json::object parameters;
    parameters[name] = "-5s";
    EXPECT_FALSE(parse_node_log_query(api::decode_document<logs_query>(parameters), 1, 1, {}).has_value()) << name;
  }
}

TEST(node_logs, only_a_node_with_missing_lines_has_a_notice) {
  const auto response = api::parse_or_empty(R"({"nodes": [{"node": 1, "name": "a", "fromStart": true},
    {"node": 2, "name": "b", "missed": 3}]})");
  const auto notices = node_log_reader().accept(decode_nodes<log_report>(response)).notices;
  ASSERT_EQ(notices.size(), 1U);
  EXPECT_TRUE(notices[0].starts_with("node b: 3 older lines"));
}

TEST(node_logs, evicted_lines_are_reported_only_if_the_query_needs_them) {
  const api::time_point oldest(std::chrono::seconds(5));
  const retained_log log{.lines = {{.time = oldest}, {.time = oldest}}, .evicted = 3};
  EXPECT_EQ(build_log_report(log, {}, {}).missed, 3U);
  EXPECT_EQ(build_log_report(log, {.tail = 2}, {}).missed, 0U);
  EXPECT_EQ(build_log_report(log, {.since = oldest + std::chrono::seconds(1)}, {}).missed, 0U);
  EXPECT_FALSE(build_log_report(log, {}, {}).from_start);
  EXPECT_TRUE(build_log_report({log.lines}, {}, {}).from_start);
}

} // namespace
} // namespace troupe::policies::inspection
