#include "net/http/loop.hpp"
#include "net/http/server.hpp"
#include "tools/troupe/dashboard_proxy.hpp"
#include <gtest/gtest.h>

namespace troupe::tools {
namespace {

/// An API server that tells what it was asked, the proxy, and a browser.
struct dashboard_proxy_test : ::testing::Test {
  std::unique_ptr<net::http::server> api = *net::http::server::start({}, [](const auto& r, const auto& to) {
    auto writer = to.stream(200, {{"Content-Type", "text/plain"}});
    writer.write(r.method + " " + r.path + "?" + r.query + "\n");
    writer.write("authorization " + std::string(r.fields.find("authorization")) + "\n");
    writer.write("cookie " + std::string(r.fields.find("cookie")) + "\nbody " + r.body);
    writer.finish();
  });
  std::shared_ptr<net::http::loop> loop = net::http::loop::start("test");
  std::shared_ptr<net::http::client> to_api = client_of(*api);
  dashboard_proxy proxy{
      to_api, "/behind", {{"Authorization", "Bearer secret-token"}}, {"key", "launch"}, R"({"name":"dev"})"};
  std::unique_ptr<net::http::server> door =
      *net::http::server::start({}, [this](auto r, const auto& to) { proxy.handle(std::move(r), to); });
  std::shared_ptr<net::http::client> browser = client_of(*door);
  std::string cookie = "troupe-dashboard-" + std::to_string(door->port()) + "=key";

  ~dashboard_proxy_test() override {
    browser->close();
    to_api->close();
    loop->stop();
  }
  std::shared_ptr<net::http::client> client_of(const net::http::server& s) const {
    return net::http::client::make(loop, {.host = "127.0.0.1", .port = s.port()});
  }
  net::http::client_response ask(const std::string& path, net::http::headers fields) const {
    return *browser->call({.target = path, .fields = std::move(fields)});
  }
};

TEST_F(dashboard_proxy_test, who_knows_the_address_acts_as_the_user_of_the_kubeconfig) {
  auto opened = ask("/?key=key", {});
  EXPECT_EQ(opened.status, 302);
  EXPECT_EQ(opened.fields.find("set-cookie"), cookie + "; Path=/; HttpOnly; SameSite=Strict");
  EXPECT_EQ(ask("/dashboard/", {{"Cookie", "a=b; " + cookie}}).status, 200);
  EXPECT_EQ(ask("/dashboard/cluster", {{"Cookie", cookie}}).body, R"({"name":"dev"})");
  auto answer = ask("/api/v1/pods?limit=1", {{"Cookie", cookie}, {"Authorization", "Bearer other"}});
  EXPECT_EQ(answer.body, "GET /behind/api/v1/pods?limit=1\nauthorization Bearer secret-token\ncookie \nbody ");
}

TEST_F(dashboard_proxy_test, a_browser_gets_no_cookie_and_sends_the_key_itself) {
  const auto opened = ask("/?key=key", {{"Sec-Fetch-Dest", "document"}});
  EXPECT_EQ(opened.fields.find("location"), "/dashboard/?key=key");
  EXPECT_FALSE(opened.fields.contains("set-cookie"));
  EXPECT_EQ(ask("/dashboard/", {}).status, 200);
  EXPECT_EQ(ask("/dashboard/cluster", {}).status, 403);
  EXPECT_EQ(ask("/api", {{"Authorization", "Bearer key"}}).body,
            "GET /behind/api?\nauthorization Bearer secret-token\ncookie \nbody ");
}

TEST_F(dashboard_proxy_test, the_key_on_the_command_line_works_once) {
  EXPECT_EQ(ask("/api", {{"Authorization", "Bearer launch"}}).status, 403);
  EXPECT_EQ(ask("/?key=launch", {}).status, 302);
  EXPECT_EQ(ask("/?key=launch", {}).status, 403);
}

TEST_F(dashboard_proxy_test, nobody_else_does) {
  EXPECT_EQ(ask("/?key=guess", {}).status, 403);
  EXPECT_EQ(ask("/api/v1/secrets", {}).status, 403);
  EXPECT_EQ(ask("/api/v1/secrets", {{"Cookie", cookie + "-guess"}}).status, 403);
  // A page of somebody else whose name points here.
  EXPECT_EQ(ask("/?key=key", {{"Host", "example.org:80"}}).status, 403);
  // A page at another port of this machine, to which the browser adds the cookie.
  EXPECT_EQ(ask("/api/v1/secrets", {{"Cookie", cookie}, {"Origin", "http://127.0.0.1:1"}}).status, 403);
}

TEST_F(dashboard_proxy_test, a_stream_is_opened_for_a_plain_path_alone) {
  auto open = [&](const std::string& query) {
    net::http::headers fields{{"Cookie", cookie},
                              {"Connection", "Upgrade"},
                              {"Upgrade", "websocket"},
                              {"Sec-WebSocket-Version", "13"},
                              {"Sec-WebSocket-Key", "MDEyMzQ1Njc4OWFiY2RlZg=="}};
    return browser->call_upgrade({.target = "/dashboard/stream?" + query, .fields = fields})->response.status;
  };
  EXPECT_EQ(open("path=%2Fapi%2Fv1%2Fpods%3Fwatch%3Dtrue"), 101);
  EXPECT_EQ(open("path=pods"), 400);
  EXPECT_EQ(open("path=%2Fapi%0D%0A"), 400);
  EXPECT_EQ(open("path=%2Fapi&accept=a%0Ab"), 400);
}

} // namespace
} // namespace troupe::tools
