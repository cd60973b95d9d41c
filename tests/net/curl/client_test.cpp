#include "net/curl/client.hpp"
#include "tests/net/http/loopback.hpp"
#include <cstdlib>
#include <future>
#include <gmock/gmock.h>

namespace troupe::net::curl {

using testing::HasSubstr;

struct curl_client_test : testing::Test {
  void serve(const http::request& r, const http::responder& to) {
    if (r.path == "/hang") return hanging.push_back(to);
    if (r.path == "/redirect") return void(to.respond(307, {{"Location", r.query}}, "moved"));
    if (r.path == "/loop") return void(to.respond(302, {{"Location", "/loop"}}, ""));
    to.respond(200, {},
               r.path == "/port"     ? std::to_string(r.peer->port)
               : r.path == "/client" ? std::string(r.peer->certificate.verified ? "verified" : "anonymous")
                                     : r.method + " " + r.body + std::string(r.fields.find("authorization")));
  }
  http::server::handler handler() {
    return [this](const http::request& r, const http::responder& to) { serve(r, to); };
  }
  std::future<std::string> start(const std::string& url, request what = {}) {
    what.url = http::parse_url(url).value();
    const auto done = std::make_shared<std::promise<std::string>>();
    sender.value().send(std::move(what), how,
                        [done](result<response> got) { done->set_value(got ? got->body : got.error().message); });
    return done->get_future();
  }
  std::string fetch(const std::string& url, request what = {}) { return start(url, std::move(what)).get(); }

  const http::identities& ids = http::identities::get();
  client::options how{tls::context::client(ids.client_options()).value()};
  std::vector<http::responder> hanging;
  http::loopback server{handler(), true};
  std::optional<client> sender{std::in_place};
};

TEST_F(curl_client_test, reuses_a_connection_only_with_the_same_trust) {
  const auto port = fetch(server.url("/port"));
  EXPECT_EQ(fetch(server.url("/port")), port);
  how.trust = tls::context::client({.ca_pem = ids.stranger.certificate_pem}).value();
  EXPECT_THAT(fetch(server.url("/port")), HasSubstr("tls: failed to verify certificate"));
  how.trust = tls::context::client({.ca_pem = ids.server.certificate_pem}).value();
  EXPECT_EQ(fetch(server.url("/")), "GET ") << "a leaf certificate is a trust anchor";
}

TEST_F(curl_client_test, checks_the_server_name) {
  const auto other = certificates::issue(ids.ca, {.common_name = "o", .dns_names = {"other.test"}, .server = true},
                                         {std::chrono::system_clock::now()}, certificates::system_random());
  http::server_config config;
  config.tls = tls::context::server({other->certificate_pem, other->key.private_pem()}).value();
  const auto misnamed = http::server::start(std::move(config), handler()).value();
  const auto url = "https://127.0.0.1:" + std::to_string(misnamed->port());
  EXPECT_THAT(fetch(url), HasSubstr("tls: failed to verify certificate"));
  how.trust = tls::context::client({.verify = false}).value();
  EXPECT_EQ(fetch(url), "GET ");
  misnamed->stop();
}

TEST_F(curl_client_test, presents_a_client_certificate) {
  EXPECT_EQ(fetch(server.url("/client")), "anonymous");
  how.trust =
      tls::context::client({ids.ca.certificate_pem, ids.user.certificate_pem, ids.user.key.private_pem()}).value();
  EXPECT_EQ(fetch(server.url("/client")), "verified");
}

TEST_F(curl_client_test, redirects_keep_the_body_and_never_leak_credentials) {
  const http::loopback other(handler(), true), plain(handler());
  const request post{
      .method = "POST", .fields = {{"Authorization", "secret"}}, .body = std::make_shared<const std::string>("body ")};
  EXPECT_EQ(fetch(server.url("/redirect?/"), post), "POST body secret");
  EXPECT_EQ(fetch(server.url("/redirect?" + other.url("/")), post), "POST body ");
  EXPECT_EQ(fetch(server.url("/redirect?" + plain.url("/")), post), "moved");
  EXPECT_EQ(fetch(server.url("/loop")), "stopped after 10 redirects");
}

TEST_F(curl_client_test, every_request_ends) {
  auto abandoned = start(server.url("/hang"));
  EXPECT_EQ(fetch(server.url("/"), {.fields = {{"Authorization", "a\r\nX: b"}}}), "invalid header field value");
  how.body_max = 3;
  EXPECT_EQ(fetch(server.url("/")), "the response is too large");
  how.timeout = std::chrono::milliseconds(50);
  EXPECT_EQ(fetch(server.url("/hang")), "context deadline exceeded");
  sender.reset();
  EXPECT_EQ(abandoned.get(), "context canceled");
}

TEST_F(curl_client_test, uses_the_proxy_of_the_environment_and_hides_its_password) {
  const http::loopback proxy([](const http::request& r, const http::responder& to) {
    to.respond(200, {}, std::string(r.fields.find("host")) + " " + std::string(r.fields.find("proxy-authorization")));
  });
  for (const auto* name : {"NO_PROXY", "no_proxy"})
    ::unsetenv(name);
  ::setenv("HTTP_PROXY", ("a:b@127.0.0.1:" + std::to_string(proxy.server->port())).c_str(), 1);
  EXPECT_EQ(fetch("http://far.invalid/"), "far.invalid Basic YTpi");
  ::setenv("HTTP_PROXY", "wrong://a:secret@127.0.0.1:1", 1);
  EXPECT_THAT(fetch("http://far.invalid/"),
              testing::AllOf(HasSubstr("proxyconnect"), testing::Not(HasSubstr("secret"))));
  ::unsetenv("HTTP_PROXY");
}

} // namespace troupe::net::curl
