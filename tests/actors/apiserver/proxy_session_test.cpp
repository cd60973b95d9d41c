#include "actors/apiserver/sessions/proxy_session.hpp"
#include "actors/framework/base/send.hpp"
#include "tests/support/api_fixture.hpp"
#include "tests/support/offline.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::apiserver {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

/// What all pods of the node `n` answer, and what they were asked.
struct behind {
  std::string answer, failure;
  std::vector<streams::request> reached;
  std::string heard;
};

caf::behavior connection_behind(caf::event_based_actor* self, const caf::actor& client, behind* b) {
  self->monitor(client);
  self->set_down_handler([=](caf::down_msg&) { self->quit(); });
  auto say = [=](streams::channel to, const std::string& text) {
    if (!text.empty()) self->send(client, data_atom::value, to, text);
    self->send(client, close_atom::value, to);
  };
  if (!b->failure.empty()) say(streams::channel::status, b->failure);
  return {[=](data_atom, streams::channel, const std::string& bytes) {
            b->heard += bytes;
            const auto head = b->heard.find("\r\n\r\n");
            if (head == std::string::npos || (b->heard.starts_with("P") && b->heard.size() == head + 4)) return;
            // In two pieces, to be put together again.
            const auto half = b->answer.size() / 2;
            self->send(client, data_atom::value, streams::channel::out, b->answer.substr(0, half));
            say(streams::channel::out, b->answer.substr(half));
          },
          [](credit_atom, std::uint32_t) {}, [](close_atom, streams::channel) {}};
}

struct proxy_session_test : api_fixture {
  void SetUp() override {
    start_api();
    auto kubelet = own(sys.spawn([this](caf::event_based_actor* node) -> caf::behavior {
      return {[=, this](open_atom, const shared<streams::request>& r, const caf::actor& client) {
                pods_of_n.reached.push_back(*r);
                return node->spawn(connection_behind, client, &pods_of_n);
              },
              [](read_atom, const std::string& page) -> caf::result<std::uint32_t, std::string, std::string> {
                if (page == "/long-error")
                  return {std::uint32_t{500}, std::string("text/plain"), "\x1b[2J" + std::string(1U << 20U, 'x')};
                if (page == "/two-headers") return {std::uint32_t{200}, std::string("a\r\nX: 1"), std::string()};
                return {std::uint32_t{200}, std::string("text/plain"), "kubelet of n: " + page};
              }};
    }));
    actors::notify(dir, offer_atom::value, std::string("kubelet/n"), caf::actor_cast<caf::strong_actor_ptr>(kubelet));
    put({"", "nodes"}, "", "n", R"({"status":{"addresses":[{"type":"InternalIP","address":"192.168.0.2"}]}})");
    put({"", "pods"}, "a", "p",
        R"({"spec":{"nodeName":"n","containers":[{"ports":[{"containerPort":8080}]}]},
            "status":{"podIP":"10.0.0.1","podIPs":[{"ip":"10.0.0.1"}]}})");
    put({"", "services"}, "a", "s", R"({"spec":{"ports":[{"name":"www","port":80}]}})");
    put({"", "endpoints"}, "a", "s",
        R"({"subsets":[{"addresses":[{"ip":"10.0.0.1","targetRef":{"kind":"Pod","namespace":"a","name":"p"}}],
            "ports":[{"name":"www","port":8080}]}]})");
    run();
  }

  offline_answer ask(const std::string& path, const std::string& method = "GET", std::string body = {},
                     const char* group = "system:masters") {
    auto [call, responder] = clients.open();
    auto x = std::make_shared<http_exchange>();
    x->responder = std::move(responder);
    x->request.method = method;
    auto mark = path.find('?');
    x->request.path = path.substr(0, mark);
    if (mark != path.npos) x->request.query = path.substr(mark + 1);
    x->request.body = std::move(body);
    x->request.fields = {{"Host", "api:6443"}, {"Authorization", "Bearer secret"}};
    auto peer = std::make_shared<net::http::peer>();
    peer->certificate = {true, true, "", "jane", {group}, {}};
    x->request.peer = std::move(peer);
    entry->accept(std::exchange(x, nullptr));
    entrance::end_burst();
    for (int i = 0; i < 20 && !call.got->complete; ++i) {
      pass(std::chrono::milliseconds(10));
      clients.settle();
    }
    EXPECT_TRUE(call.got->complete) << path;
    return *call.got;
  }

  behind pods_of_n{.answer = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nX-Mine: 1\r\n\r\nhello",
                   .failure = {},
                   .reached = {},
                   .heard = {}};
  offline clients;
};

const std::string pod_path = "/api/v1/namespaces/a/pods/p/proxy",
                  service_path = "/api/v1/namespaces/a/services/s:www/proxy";

TEST_F(proxy_session_test, the_page_of_a_kubelet_is_not_trusted) {
  const auto error = ask("/api/v1/nodes/n/proxy/long-error");
  EXPECT_THAT(error.body, StartsWith("\\x1b[2Jxxx"));
  EXPECT_LE(error.body.size(), 16U << 10U);
  EXPECT_THAT(ask("/api/v1/nodes/n/proxy/two-headers").body, HasSubstr("invalid status or content type"));
}

TEST_F(proxy_session_test, a_request_reaches_the_pod_by_its_address) {
  auto got = ask(pod_path + "/any//path%2F/?q=1&r");
  EXPECT_EQ(got.status, 200);
  EXPECT_EQ(got.body, "hello");
  EXPECT_EQ(got.fields.find("x-mine"), "1");
  ASSERT_EQ(pods_of_n.reached.size(), 1U);
  EXPECT_EQ(pods_of_n.reached[0].container, "10.0.0.1");
  EXPECT_EQ(pods_of_n.reached[0].port, 8080);
  EXPECT_THAT(pods_of_n.heard, StartsWith("GET /any//path%2F/?q=1&r HTTP/1.1\r\n"));
  EXPECT_THAT(pods_of_n.heard, HasSubstr("X-Forwarded-Uri: " + pod_path + "/any//path%2F/\r\n"));
  EXPECT_THAT(pods_of_n.heard, Not(HasSubstr("secret")));
}

TEST_F(proxy_session_test, bodies_go_along) {
  EXPECT_EQ(ask(pod_path + ":81/x", "POST", "a=b").status, 404) << "the port belongs to the name";
  auto got = ask("/api/v1/namespaces/a/pods/p:81/proxy/x", "PUT", "a=b");
  EXPECT_EQ(got.status, 200);
  EXPECT_THAT(pods_of_n.heard, StartsWith("PUT /x HTTP/1.1\r\n"));
  EXPECT_THAT(pods_of_n.heard, HasSubstr("Content-Length: 3\r\n"));
  EXPECT_THAT(pods_of_n.heard, testing::EndsWith("\r\n\r\na=b"));
  EXPECT_EQ(pods_of_n.reached[0].port, 81);
}

TEST_F(proxy_session_test, a_service_stands_for_its_pods) {
  EXPECT_EQ(ask(service_path + "/").body, "hello");
  EXPECT_EQ(ask("/api/v1/namespaces/a/services/s:80/proxy/").body, "hello");
  EXPECT_EQ(pods_of_n.reached[1].port, 8080);
  auto none = ask("/api/v1/namespaces/a/services/s/proxy/");
  EXPECT_EQ(none.status, 503);
  EXPECT_THAT(none.body, HasSubstr(R"(no endpoints available for service \"s\")"));
  EXPECT_THAT(ask("/api/v1/namespaces/a/services/s:81/proxy/").body,
              HasSubstr(R"(no service port 81 found for service \"s\")"));
}

TEST_F(proxy_session_test, links_lead_back_through_the_proxy) {
  pods_of_n.answer = "HTTP/1.1 200 OK\r\nContent-Type: text/html; charset=utf-8\r\n\r\n<a href=\"/next\">";
  auto page = ask(service_path + "/");
  EXPECT_EQ(page.body, "<a href=\"" + service_path + "/next\">");
  pods_of_n.answer = "HTTP/1.1 302 Found\r\nLocation: /login\r\nContent-Length: 0\r\n\r\n";
  auto elsewhere = ask(pod_path + "/");
  EXPECT_EQ(elsewhere.status, 302);
  EXPECT_EQ(elsewhere.fields.find("location"), pod_path + "/login");
  auto bare = ask(pod_path + "?x=1");
  EXPECT_EQ(bare.status, 301);
  EXPECT_EQ(bare.fields.find("location"), pod_path + "/?x=1");
}

TEST_F(proxy_session_test, what_goes_wrong_is_told) {
  EXPECT_THAT(ask("/api/v1/namespaces/a/pods/none/proxy/").body, HasSubstr(R"(pods \"none\" not found)"));
  EXPECT_THAT(ask("/api/v1/namespaces/a/pods/ftp:p:21/proxy/").body, HasSubstr(R"(invalid pod request \"ftp:p:21\")"));
  pods_of_n.failure = "dial tcp 10.0.0.1:8080: connect: connection refused";
  auto refused = ask(pod_path + "/");
  EXPECT_EQ(refused.status, 503);
  EXPECT_THAT(refused.body, HasSubstr("error trying to reach service: dial tcp 10.0.0.1:8080: connect: connection "
                                      "refused"));
  pods_of_n.failure.clear();
  pods_of_n.answer = "SSH-2.0 nonsense\r\n\r\n";
  EXPECT_EQ(ask(pod_path + "/").status, 503);
  pods_of_n.answer = "";
  EXPECT_THAT(ask(pod_path + "/").body, HasSubstr("error trying to reach service: EOF"));
}

TEST_F(proxy_session_test, needs_a_right_of_its_own) {
  EXPECT_EQ(ask(pod_path + "/", "GET", {}, "somebody").status, 403);
  EXPECT_EQ(ask("/api/v1/nodes/n/proxy/pods", "GET", {}, "somebody").status, 403);
  EXPECT_TRUE(pods_of_n.reached.empty());
}

TEST_F(proxy_session_test, nodes_have_ports_too) {
  EXPECT_EQ(ask("/api/v1/nodes/n:9100/proxy/metrics").body, "hello");
  ASSERT_EQ(pods_of_n.reached.size(), 1U);
  EXPECT_EQ(pods_of_n.reached[0].pod, "");
  EXPECT_EQ(pods_of_n.reached[0].container, "192.168.0.2");
  EXPECT_EQ(ask("/api/v1/nodes/n/proxy/healthz").body, "kubelet of n: /healthz");
  EXPECT_EQ(ask("/api/v1/nodes/n:10250/proxy/stats/summary?only_cpu_and_memory=true").body,
            "kubelet of n: /stats/summary?only_cpu_and_memory=true");
}

} // namespace
} // namespace troupe::actors::apiserver
