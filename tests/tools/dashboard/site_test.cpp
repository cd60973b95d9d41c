#include "net/http/client.hpp"
#include "net/http/loop.hpp"
#include "net/http/server.hpp"
#include "policies/text/gzip.hpp"
#include "tools/dashboard/site.hpp"
#include <gmock/gmock.h>
#include <regex>

namespace troupe::tools::dashboard {
namespace {

using ::testing::HasSubstr;

struct site_test : ::testing::Test {
  std::unique_ptr<net::http::server> server = *net::http::server::start({}, [](const auto& r, const auto& to) {
    if (!serve(r, to)) to.respond(418, {}, std::string("not a page"));
  });
  std::shared_ptr<net::http::loop> loop = net::http::loop::start("test");
  std::shared_ptr<net::http::client> client =
      net::http::client::make(loop, {.host = "127.0.0.1", .port = server->port()});

  ~site_test() override {
    client->close();
    loop->stop();
  }
  net::http::client_response ask(const std::string& path, const std::string& method = "GET") const {
    return *client->call({.method = method, .target = path});
  }
};

TEST_F(site_test, the_first_page_names_scripts_and_styles_that_are_there) {
  EXPECT_EQ(ask("/dashboard").fields.find("location"), "/dashboard/");
  auto page = ask("/dashboard/");
  ASSERT_EQ(page.status, 200);
  EXPECT_EQ(page.fields.find("content-type"), "text/html; charset=utf-8");
  const std::regex link(R"re((?:src|href)="\./([^"]+)")re");
  for (std::sregex_iterator it(page.body.begin(), page.body.end(), link), end; it != end; ++it)
    EXPECT_EQ(ask("/dashboard/" + (*it)[1].str()).status, 200) << (*it)[1];
}

TEST_F(site_test, no_script_from_elsewhere_runs_in_it) {
  auto policy = std::string(ask("/dashboard/").fields.find("content-security-policy"));
  EXPECT_THAT(policy, HasSubstr("default-src 'none'; script-src 'self'"));
  EXPECT_THAT(policy, ::testing::Not(HasSubstr("unsafe")));
}

TEST_F(site_test, pages_are_compressed_for_who_accepts_it) {
  auto packed = *client->call({.target = "/dashboard/", .fields = {{"Accept-Encoding", "gzip, br"}}});
  EXPECT_EQ(packed.fields.find("content-encoding"), "gzip");
  EXPECT_EQ(text::gunzip(packed.body, 1 << 20), ask("/dashboard/").body);
}

TEST(site, the_token_of_a_browsers_socket_becomes_the_bearer_token) {
  auto taken = [](net::http::headers fields) {
    net::http::request r;
    r.fields = std::move(fields);
    r.fields.add("Sec-WebSocket-Protocol", "base64url.bearer.authorization.k8s.io.c2VjcmV0, v5.channel.k8s.io");
    take_socket_token(r);
    return std::string(r.fields.find("authorization"));
  };
  EXPECT_EQ(taken({{"Upgrade", "websocket"}}), "Bearer secret");
  EXPECT_EQ(taken({{"Upgrade", "websocket"}, {"Authorization", "Bearer first"}}), "Bearer first");
  EXPECT_EQ(taken({}), "");
}

TEST_F(site_test, other_requests_are_for_others) {
  EXPECT_EQ(ask("/dashboards").status, 418);
  EXPECT_EQ(ask("/api/v1/pods").status, 418);
  EXPECT_EQ(ask("/dashboard/none").status, 404);
  EXPECT_EQ(ask("/dashboard/", "POST").status, 405);
}

} // namespace
} // namespace troupe::tools::dashboard
