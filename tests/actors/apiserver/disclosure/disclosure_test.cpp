#include "policies/framework/mutations.hpp"
#include "tests/actors/apiserver/disclosure/chance.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/offline.hpp"
#include <cstdlib>
#include <fmt/format.h>
#include <iostream>

/// No object, event or count leaves the server that the rights of the request do not cover.
namespace troupe::actors::apiserver::disclosure {
namespace {

using namespace std::chrono_literals;

std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);
  return text ? std::strtoull(text, nullptr, 10) : otherwise;
}

const std::string rbac = "rbac.authorization.k8s.io";

api::json::array array_of(const std::vector<std::string>& list) { return api::json::array(list.begin(), list.end()); }

struct disclosure_test : api_fixture {
  struct tally {
    std::size_t requests = 0, gets = 0, lists = 0, watches = 0, tables = 0, writes = 0, pages = 0, as_others = 0;
  } told; ///< answers that told of something

  void write(const thing& t, std::string_view side) {
    static const std::map<std::string, std::string> kinds{{"secrets", "Secret"}, {"configmaps", "ConfigMap"},
                                                          {"pods", "Pod"},       {"deployments", "Deployment"},
                                                          {"nodes", "Node"},     {"namespaces", "Namespace"}};
    api::json::object body{{"kind", kinds.at(t.resource)}, {"apiVersion", t.group.empty() ? "v1" : t.group + "/v1"}};
    api::json::object metadata{{"name", t.name},
                               {"uid", t.uid},
                               {"creationTimestamp", "2026-01-01T00:00:00Z"},
                               {"labels", {{"side", side}}},
                               {"annotations", {{"word", t.word}}}};
    if (!t.ns.empty()) metadata["namespace"] = t.ns;
    body["metadata"] = std::move(metadata);
    if (t.resource == "secrets") body["data"] = {{"key", "dmFsdWU="}};
    if (t.resource == "deployments") body["spec"] = {{"replicas", 1}, {"selector", {{"matchLabels", {{"x", "y"}}}}}};
    if (t.resource == "pods") {
      body["spec"] = {{"nodeName", t.node}, {"containers", api::json::array{}}};
      api::json::array volumes;
      for (auto& other : judge.things)
        if (other.ns == t.ns && !other.used.empty() && other.used[0] == t.node)
          volumes.push_back(api::json::object{{"name", "v"}, {"secret", {{"secretName", other.name}}}});
      api::set_at(body, {"spec", "volumes"}, std::move(volumes));
    }
    around.revision = put({t.group, t.resource}, t.ns, t.name, api::json::serialize(body));
  }

  /// The grant as a role and its binding.
  void bind(const grant& g, const std::string& name) {
    api::json::object rule{
        {"verbs", array_of(g.verbs)}, {"apiGroups", array_of(g.groups)}, {"resources", array_of(g.resources)}};
    if (!g.names.empty()) rule["resourceNames"] = array_of(g.names);
    put({rbac, "clusterroles"}, "", name, api::json::serialize(api::json::object{{"rules", api::json::array{rule}}}));
    const auto* kind = g.subject[0] == 'g' ? "Group" : "User";
    api::json::object subject{{"kind", kind}, {"apiGroup", rbac}, {"name", g.subject}};
    api::json::object binding{{"roleRef", {{"apiGroup", rbac}, {"kind", "ClusterRole"}, {"name", name}}},
                              {"subjects", api::json::array{subject}}};
    put({rbac, g.ns.empty() ? "clusterrolebindings" : "rolebindings"}, g.ns, name, api::json::serialize(binding));
  }
  void unbind(const grant& g, const std::string& name) {
    erase({rbac, g.ns.empty() ? "clusterrolebindings" : "rolebindings"}, g.ns, name);
    erase({rbac, "clusterroles"}, "", name);
  }

  response send(const request& r) {
    auto [call, responder] = clients.open();
    auto x = std::make_shared<http_exchange>();
    x->responder = std::move(responder);
    auto& head = x->request;
    head.method = r.method, head.path = r.sent, head.query = r.query;
    head.fields.set("Accept", r.accept);
    if (!r.as.name.empty()) head.fields.set("Impersonate-User", r.as.name);
    for (auto& group : r.as.groups)
      head.fields.add("Impersonate-Group", group);
    if (r.method == "PATCH") {
      head.fields.set("Content-Type", "application/merge-patch+json");
      head.body = R"({"metadata":{"labels":{"more":"x"}}})";
    } else if (r.method == "PUT" || r.method == "POST") {
      head.fields.set("Content-Type", "application/json");
      head.body = R"({"metadata":{"name":"twin"}})";
    }
    auto peer = std::make_shared<net::http::peer>();
    peer->certificate = {true, true, "", r.sender.name, r.sender.groups, {}};
    head.peer = std::move(peer);
    entry->accept(std::exchange(x, nullptr));
    entrance::end_burst();
    run();
    clients.settle();
    for (int i = 0; i < 20 && !call.got->complete && !call.got->streamed; ++i) {
      sched.advance_time(500ms);
      run();
      clients.settle();
    }
    const bool watching = call.got->streamed && !call.got->complete;
    if (watching) {
      for (auto* side : {"left", "right"})
        write(judge.things[changed++ % judge.things.size()], side);
      clients.settle();
    }
    response out{call.got->status, call.got->body, call.got->streamed};
    clients.hang_up(call);
    run();
    return out;
  }

  void count(const request& r, const response& got) {
    ++told.requests;
    if (judge.told(r, got) == 0) return;
    told.as_others += !r.as.name.empty();
    told.tables += got.body.find("\"Table\"") != got.body.npos;
    told.pages += r.query.find("continue=") != r.query.npos;
    if (r.method != "GET")
      ++told.writes;
    else if (got.streamed)
      ++told.watches;
    else if (got.body.find("List\"") != got.body.npos)
      ++told.lists;
    else
      ++told.gets;
  }

  void keep_token(const response& got) {
    constexpr std::string_view member = R"("continue":")";
    auto at = got.body.find(member);
    if (at == got.body.npos || got.streamed) return;
    at += member.size();
    around.tokens.push_back(got.body.substr(at, got.body.find('"', at) - at));
    if (around.tokens.size() > 20) around.tokens.erase(around.tokens.begin());
  }

  /// The first complaint of the oracle, or an empty text.
  std::string try_seed(std::uint64_t seed) {
    constexpr int requests = 150, rules = 8;
    chance c(seed);
    judge.grants.clear();
    for (int i = 0; i < rules; ++i) {
      judge.grants.push_back(make_grant(c, judge.things));
      bind(judge.grants.back(), fmt::format("r{}", i));
    }
    std::string complaint;
    for (int i = 0; i < requests && complaint.empty(); ++i) {
      auto r = make_request(c, around);
      auto got = send(r);
      keep_token(got);
      count(r, got);
      if (auto said = judge.complaint(r, got); !said.empty())
        complaint = fmt::format("seed {}: {} {}?{} as {} {}({}): {} {}: {}", seed, r.method, r.sent, r.query,
                                r.sender.name, r.as.name, r.accept, got.status, said, got.body.substr(0, 600));
    }
    for (int i = 0; i < rules; ++i)
      unbind(judge.grants[std::size_t(i)], fmt::format("r{}", i));
    return complaint;
  }

  void SetUp() override {
    start_api();
    judge.things = make_things();
    for (auto& t : judge.things)
      write(t, "left");
    run();
  }

  oracle judge;
  surroundings around{judge.things, {}, 0};
  offline clients;
  std::size_t changed = 0;
};

/// TROUPE_SEED=n replays one seed, TROUPE_SEEDS=n sets how many are tried.
TEST_F(disclosure_test, no_answer_holds_what_the_rights_of_its_request_do_not_cover) {
  const auto one = number_from("TROUPE_SEED", 0), seeds = one ? one : number_from("TROUPE_SEEDS", 100);
  for (auto seed = one ? one : 1; seed <= seeds; ++seed)
    ASSERT_EQ(try_seed(seed), "") << "replay with TROUPE_SEED";
  fmt::print(
      "{} requests: something told in {} gets, {} lists, {} watches, {} tables, {} writes, {} next pages, {} for "
      "others\n",
      told.requests, told.gets, told.lists, told.watches, told.tables, told.writes, told.pages, told.as_others);
  if (one) return;
  // Answers that are all refusals prove nothing.
  for (auto each : {told.gets, told.lists, told.watches})
    EXPECT_GT(each, seeds / 2);
  for (auto each : {told.tables, told.writes, told.pages, told.as_others})
    EXPECT_GT(each, 0U);
}

#ifdef TROUPE_MUTATIONS
struct known_bug {
  const char* name;
  policies::mutations::bug which;
};
struct disclosure_notices : disclosure_test, testing::WithParamInterface<known_bug> {};

TEST_P(disclosure_notices, a_known_bug) {
  policies::mutations::switched_on = GetParam().which;
  std::string said;
  std::uint64_t seed = 0;
  while (said.empty() && seed < 100)
    said = try_seed(++seed);
  policies::mutations::switched_on = policies::mutations::bug::none;
  EXPECT_NE(said, "");
  fmt::print("{}\n", said.substr(0, 300));
}

INSTANTIATE_TEST_SUITE_P(, disclosure_notices,
                         testing::Values(known_bug{"unbound_token", policies::mutations::bug::unbound_token},
                                         known_bug{"unchecked_route", policies::mutations::bug::unchecked_route}),
                         [](const auto& test) { return test.param.name; });
#endif

} // namespace
} // namespace troupe::actors::apiserver::disclosure
