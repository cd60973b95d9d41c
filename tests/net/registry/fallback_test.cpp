#include "net/registry/digest.hpp"
#include "net/registry/repository.hpp"
#include "tests/net/http/loopback.hpp"
#include <atomic>
#include <gmock/gmock.h>

namespace troupe::net::registry {

using testing::HasSubstr;

struct registry_fallback_test : testing::Test {
  static http::server::handler responding(int status, const std::string& body = {}) {
    return [=](const http::request&, const http::responder& to) { to.respond(status, {}, body); };
  }
  static http::server::handler redirecting_to(const http::loopback& target, const std::string& query = {}) {
    return [&target, query](const http::request& r, const http::responder& to) {
      to.respond(307, {{"Location", target.url(r.path + query)}}, "moved");
    };
  }
  static repository repository_at(const std::vector<std::string>& urls, login who = {}) {
    std::vector<host> hosts;
    for (const auto& url : urls)
      hosts.push_back({{.url = url},
                       http::parse_url(url).value(),
                       tls::context::client(http::identities::get().client_options()).value()});
    return {policies::oci::parse_reference("example.test/app:1").value(), std::move(hosts), std::move(who)};
  }
  /// The manifest, or the error.
  static std::string manifest_at(const std::vector<std::string>& urls, login who = {}) {
    const auto got = repository_at(urls, std::move(who)).manifest("1");
    return got ? got->text : got.error().text;
  }
  const std::string denial = R"({"errors":[{"code":"DENIED","message":"quota exceeded"}]})";
};

TEST_F(registry_fallback_test, a_plain_mirror_may_redirect_to_https) {
  const http::loopback storage(responding(200, "manifest"), true), mirror(redirecting_to(storage));
  EXPECT_EQ(manifest_at({mirror.url("/v2")}), "manifest");
}

TEST_F(registry_fallback_test, a_redirect_target_gets_an_anonymous_token) {
  const http::loopback target([](const http::request& r, const http::responder& to) {
    const auto given = r.fields.find("authorization");
    const auto challenge = "Bearer realm=\"http://" + std::string(r.fields.find("host")) + "/token\"";
    EXPECT_FALSE(given.starts_with("Basic")) << r.path;
    if (r.path == "/token") return to.respond(302, {{"Location", "moved"}}, "");
    if (r.path == "/moved") return to.respond(200, {}, R"({"token":"t"})");
    return given == "Bearer t" ? to.respond(200, {}, "manifest")
                               : to.respond(401, {{"WWW-Authenticate", challenge}}, "");
  });
  const http::loopback front(redirecting_to(target));
  EXPECT_EQ(manifest_at({front.url("/v2")}, {"joe", "secret"}), "manifest");
}

TEST_F(registry_fallback_test, throttled_requests_are_retried_on_the_same_connection) {
  std::atomic<int> requests = 0, port = 0;
  const http::loopback origin([&](const http::request& r, const http::responder& to) {
    const int previous = port.exchange(r.peer->port);
    EXPECT_TRUE(previous == 0 || previous == r.peer->port);
    to.respond(++requests % 2 ? 429 : 200, {}, "content");
  });
  auto from = repository_at({origin.url("/v2")});
  EXPECT_TRUE(from.manifest("1"));
  EXPECT_TRUE(from.resolve("1"));
  EXPECT_TRUE(from.blob(digest_of("content")));
  EXPECT_EQ(requests.load(), 6);
}

TEST_F(registry_fallback_test, errors_have_the_registrys_message_but_no_signature) {
  const http::loopback storage(responding(403, denial)), front(redirecting_to(storage, "?signature=secret"));
  EXPECT_THAT(manifest_at({front.url("/v2")}),
              testing::EndsWith("?signature=REDACTED: 403 Forbidden - Server message: denied: quota exceeded"));
  const http::loopback unauthorized(responding(401, denial));
  EXPECT_THAT(manifest_at({unauthorized.url("/v2")}), HasSubstr("quota exceeded"));
}

TEST_F(registry_fallback_test, the_most_informative_failure_is_reported) {
  const http::loopback empty(responding(404)), forbidding(responding(403, denial));
  EXPECT_THAT(manifest_at({empty.url("/v2"), forbidding.url("/v2"), "http://127.0.0.1:1/v2"}),
              HasSubstr("quota exceeded"));
}

TEST_F(registry_fallback_test, a_rejected_head_request_leaves_the_tag_to_get) {
  for (const int status : {403, 405}) {
    const http::loopback origin(responding(status));
    EXPECT_EQ(repository_at({origin.url("/v2")}).resolve("1").value(), "");
  }
}

TEST_F(registry_fallback_test, redirect_loops_and_huge_manifests_fail) {
  const http::loopback loop(
      [](const http::request& r, const http::responder& to) { to.respond(302, {{"Location", r.path}}, ""); });
  EXPECT_EQ(manifest_at({loop.url("/v2")}), "stopped after 10 redirects");
  const http::loopback huge(responding(200, std::string(9 << 20, ' ')));
  EXPECT_THAT(manifest_at({huge.url("/v2")}).substr(0, 200), HasSubstr("too large"));
}

} // namespace troupe::net::registry
