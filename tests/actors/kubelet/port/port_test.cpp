#include "actors/framework/base/send.hpp"
#include "actors/kubelet/port.hpp"
#include "tests/support/actor_fixture.hpp"
#include "tests/support/offline.hpp"

namespace troupe::actors::kubelet_port {
namespace {

using namespace std::chrono_literals;

/// An API server that knows one token, and who may read metrics and nothing else.
struct reviewer_state {
  static inline const char* name = "reviewer";
};
apiserver::apiserver_actor::behavior_type reviewer(stateful<reviewer_state, apiserver::apiserver_actor::base>*,
                                                   std::vector<std::string>* asked) {
  return {[asked](call_atom, const shared<apiserver::call>& c) {
    asked->push_back(c->resource);
    EXPECT_EQ(c->who.name, "system:node:n1");
    auto body = c->object->body();
    if (c->resource == "tokenreviews") {
      const bool known = api::string_at(body, {"spec", "token"}) == "good";
      body["status"] = {{"authenticated", known}};
      if (known) api::set_at(body, {"status", "user"}, {{"username", "prometheus"}, {"groups", {"monitors"}}});
    } else {
      auto right = api::string_at(body, {"spec", "resourceAttributes", "subresource"});
      const bool may = api::string_at(body, {"spec", "user"}) == "prometheus" && right == "metrics";
      body["status"] = {{"allowed", may}};
    }
    return share(apiserver::reply{.code = 201, .object = api::object::make(std::move(body))});
  }};
}

struct kubelet_state {
  static inline const char* name = "kubelet";
};
caf::behavior pages(stateful<kubelet_state>*) {
  return {[](read_atom, const std::string& page) -> caf::result<std::uint32_t, std::string, std::string> {
    return {std::uint32_t{200}, std::string("text/plain"), "page " + page};
  }};
}

struct kubelet_port_test : actor_fixture {
  std::vector<std::string> asked;
  apiserver::offline clients;
  port_actor subject;

  void SetUp() override {
    auto offer = [this](const std::string& role, const caf::actor& player) {
      actors::notify(dir, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(player));
    };
    offer("apiserver", own(caf::actor_cast<caf::actor>(sys.spawn(reviewer, &asked))));
    offer("kubelet/n1", own(caf::actor(sys.spawn(pages))));
    subject = own(sys.spawn(port, env, dir, port_config{.node = "n1"}));
    run();
  }
  void TearDown() override { subject = nullptr; }

  apiserver::offline_answer ask(const std::string& path, const std::string& token, const std::string& method = "GET") {
    auto [call, responder] = clients.open();
    auto x = std::make_shared<exchange>();
    x->request.method = method;
    x->request.path = path;
    if (!token.empty()) x->request.fields = {{"Authorization", "Bearer " + token}};
    x->responder = std::move(responder);
    actors::notify(subject, http_atom::value, std::move(x));
    run();
    clients.settle();
    return *call.got;
  }
};

TEST_F(kubelet_port_test, who_may_read_metrics_gets_them) {
  auto got = ask("/metrics/resource", "good");
  EXPECT_EQ(got.status, 200);
  EXPECT_EQ(got.body, "page /metrics/resource");
}

TEST_F(kubelet_port_test, everything_else_is_refused) {
  EXPECT_EQ(ask("/metrics", "bad").status, 401);
  EXPECT_EQ(ask("/metrics", "").status, 403);
  auto pods = ask("/pods", "good");
  EXPECT_EQ(pods.status, 403);
  EXPECT_EQ(pods.body, "Forbidden (user=prometheus, verb=get, resource=nodes, subresource(s)=[pods proxy])");
  EXPECT_EQ(ask("/metrics", "good", "POST").status, 405);
}

TEST_F(kubelet_port_test, the_api_server_is_not_asked_for_every_page) {
  for (int i = 0; i < 5; ++i)
    ask("/metrics", "good");
  EXPECT_EQ(asked.size(), 2u);
  pass(31s);
  ask("/metrics", "good");
  EXPECT_EQ(asked.size(), 4u) << "what it said counts for half a minute";
}

TEST(kubelet_port_entrance, answers_by_itself_while_nobody_is_there) {
  apiserver::offline clients;
  auto [call, responder] = clients.open();
  entrance e;
  e.accept({}, std::move(responder));
  clients.settle();
  EXPECT_EQ(call.got->status, 503);
}

} // namespace
} // namespace troupe::actors::kubelet_port
