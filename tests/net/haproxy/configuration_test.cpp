#include "net/haproxy/configuration.hpp"
#include "net/haproxy/daemon.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::net::haproxy {
namespace {

using policies::http_routes::path_match;

TEST(configuration, no_text_of_users_is_in_it) {
  const std::string text = "users\n  bind :1 # '\"";
  routing_table table;
  table.routes = {{{"a.example", text, path_match::exact}, text}, {{text, "/", path_match::exact}, text}};
  auto& treats = table.backends[text].treats;
  treats.headers = {{.name = "a", .value = text}, {.name = text, .value = "a"}};
  treats.host = text;
  treats.cors = {{text, text + "*" + text}, text, text, text, true, 1};
  treats.path = {text, 1};
  treats.redirect = {302, text, text, 1};
  table.routes[{"b.example", text, path_match::regex}] = table.routes[{"b.example", text, path_match::text}] = text;
  const policies::http_routes::text_template parts{{text}, {text, true}, {"http_" + text, true}};
  auto& options = table.backends[text].options.emplace();
  options.owner = text;
  options.redirect_status = options.limits.per_second = 302;
  options.redirect = options.host = parts;
  options.rewrite = {text, {{text}, {"1", true}}};
  options.basic = {text, {{text, text}}, {{text, text}}};
  options.external = {text, text, parts, parts, parts, parts, {text}};
  options.client = {{}, "a.example", text, text, parts};
  options.tls = {text, text, text, true};
  options.affinity = {"a", {text}};
  options.canary = {text, "a", "", text, text, 1};
  table.backends["remote"].options.emplace().remote_host = text;
  auto& frontend = table.frontends[30001];
  frontend.speaks = policies::http_routes::protocol::https;
  frontend.listeners = {{text, {text}, {}}, {"", {text}, {}}};
  auto& rules = frontend.listeners[1].rules;
  rules.assign(5, {"", {}, {{text, 1}}});
  rules[0].host = rules[1].when.method = text;
  rules[2].when.headers[text] = rules[3].when.query[text] = "a";
  rules[4].when.path = rules[4].when.headers["a"] = rules[4].when.query["a"] = text;
  table.tls_hosts = {{"a.example", text}, {text, text}};
  table.certificates[text] = {text, text};
  for (auto& [name, content] : configure({.directory = "/run/x"}, table).files) {
    EXPECT_EQ(name.find("users"), std::string::npos);
    EXPECT_EQ(content.find("users") != std::string::npos, name.ends_with(".pem")) << name;
  }
}

TEST(configuration, all_but_endpoints_needs_a_new_process) {
  routing_table table;
  table.backends["b"];
  table.tls_hosts["a.example"] = "c";
  auto last = configure({}, table).digest;
  auto differs = [&] {
    auto before = last;
    return (last = configure({}, table).digest) != before;
  };
  table.backends["b"].endpoints = {{1, 80}};
  EXPECT_FALSE(differs());
  table.backends["b"].http2 = true;
  EXPECT_TRUE(differs());
  table.routes[{}] = "b";
  EXPECT_TRUE(differs());
  table.certificates["c"] = {"1", "1"};
  EXPECT_TRUE(differs());
  table.certificates["c"] = {"2", "2"};
  EXPECT_TRUE(differs());
  EXPECT_NE(configure({.http_port = 81}, table).digest, last);
}

TEST(configuration, the_hosts_of_a_certificate_share_lines) {
  routing_table table;
  table.certificates["c"] = {"1", "1"};
  table.tls_hosts[""] = "c";
  for (int i = 0; i < 450; ++i)
    table.tls_hosts["h" + std::to_string(i) + ".example"] = "c";
  const auto list = configure({}, table).files.at("certificates.list");
  EXPECT_EQ(std::ranges::count(list, '\n'), 1 + 3);
  EXPECT_EQ(std::ranges::count(list, ' '), 1 + 450);
  EXPECT_FALSE(list.starts_with(fallback_certificate_file));
}

TEST(configuration, restricted_paths_add_no_lines_that_other_hosts_pass) {
  routing_table table;
  table.backends["b"].options.emplace().restricted = true;
  table.routes[{"a.example", "/a"}] = "b";
  auto size = [&] { return configure({}, table).files.at(std::string(main_file)).size(); };
  const auto before = size();
  table.routes[{"a.example", "/b"}] = table.routes[{"b.example", "/"}] = "b";
  EXPECT_EQ(size(), before);
}

TEST(configuration, a_literal_path_wins_over_an_expression_with_a_shorter_literal_prefix) {
  routing_table table;
  table.routes = {{{"h", "/api"}, "api"}, {{"h", "/(.*)", path_match::regex}, "all"}, {{"h", ""}, "root"}};
  const auto text = configure({}, table).files.at(std::string(main_file));
  EXPECT_LT(text.find(backend_name("api")), text.find(backend_name("all")));
  EXPECT_LT(text.find(backend_name("all")), text.find(backend_name("root")));
}

TEST(isolation, only_rejected_owners_are_disabled_and_restricted_paths_stay_closed) {
  routing_table table;
  for (const std::string owner : {"a", "b", "c", "d", "e"}) {
    auto& options = table.backends[owner].options.emplace();
    options.owner = owner;
    options.restricted = owner == "b";
    table.routes[{"h", "/" + owner + "s?(", path_match::regex}] = owner;
  }
  EXPECT_TRUE(rejected_owners(table, [](auto&) { return false; }).empty());
  const auto rejected =
      rejected_owners(table, [](auto& part) { return !part.backends.contains("b") && !part.backends.contains("e"); });
  EXPECT_EQ(rejected, (std::set<std::string>{"b", "e"}));
  for (const auto& owner : rejected)
    disable_owner(table, owner);
  EXPECT_EQ(table.routes.size(), 4u);
  EXPECT_EQ(table.backends.at(table.routes.at({"h", "/b(?#)", path_match::regex})).treats.refusal, 503);
}

} // namespace
} // namespace troupe::net::haproxy
