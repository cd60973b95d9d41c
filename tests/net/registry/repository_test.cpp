#include "net/certificates/certificate.hpp"
#include "net/registry/digest.hpp"
#include "net/registry/repository.hpp"
#include "tests/support/registry/registry.hpp"
#include <gtest/gtest.h>

namespace troupe::net::registry {
namespace {

namespace oci = policies::oci;

host at(const std::string& url, const std::string& name) {
  host out{{.url = url}, http::parse_url(url).value(), *tls::context::client({.verify = false}), false};
  out.mirror = oci::is_mirror(out.settings, name);
  return out;
}

struct repository_test : testing::Test {
  tests::registry origin;
  std::string name = origin.address() + "/team/web:1";
  std::string text = R"({"config":{},"layers":[]})";
  std::string digest = origin.add_manifest("team/web", "1", text);

  std::string said(const answer<document>& got) { return got ? got->digest : got.error().text; }
  answer<document> get(login who = {}, std::vector<host> hosts = {}, const std::string& what = "1") {
    if (hosts.empty()) hosts = *hosts_of(origin.address(), {});
    return repository(*oci::parse_reference(name), std::move(hosts), std::move(who)).manifest(what);
  }
};

TEST_F(repository_test, documents_come_by_tag_and_digest) {
  EXPECT_EQ(said(get()), digest);
  EXPECT_EQ(said(get({}, {}, digest)), digest);
  repository again(*oci::parse_reference(name), *hosts_of(origin.address(), {}), {});
  EXPECT_EQ(*again.resolve("1"), digest);
  auto blob = origin.add_blob("text");
  EXPECT_EQ(*again.blob(blob), "text");
  auto missing = get({}, {}, "2");
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().what, failure::kind::not_found);
  EXPECT_EQ(missing.error().text, name + ": not found");
}

TEST_F(repository_test, a_password_is_sent_when_it_is_asked_for) {
  origin.behave({.user = "joe", .password = "secret"});
  EXPECT_EQ(said(get({"joe", "secret"})), digest);
  EXPECT_EQ(said(get()), "pull access denied, repository does not exist or may require authorization: authorization "
                         "failed: no basic auth credentials");
  EXPECT_EQ(get({"joe", "wrong"}).error().what, failure::kind::denied);
}

TEST_F(repository_test, tokens_are_fetched_and_renewed) {
  origin.behave({.user = "joe", .password = "secret", .tokens = true, .uses_of_token = 2});
  repository all(*oci::parse_reference(name), *hosts_of(origin.address(), {}), {"joe", "secret"});
  for (int i = 0; i < 5; ++i)
    EXPECT_EQ(said(all.manifest("1")), digest);
  EXPECT_EQ(origin.count("GET /token?service=test&scope=repository%3Ateam%2Fweb%3Apull"), 3u);
  auto refused = get({"joe", "wrong"});
  EXPECT_NE(said(refused).find("failed to authorize: failed to fetch oauth token: unexpected status from GET request"),
            std::string::npos)
      << said(refused);
}

TEST_F(repository_test, an_identity_token_is_exchanged_for_an_access_token) {
  origin.behave({.user = "joe", .password = "a&b", .tokens = true});
  EXPECT_EQ(said(get({"", "a&b"})), digest);
  EXPECT_EQ(origin.count("POST /token client_id=troupe&grant_type=refresh_token&refresh_token=a%26b"
                         "&scope=repository%3Ateam%2Fweb%3Apull&service=test"),
            1u);
  EXPECT_EQ(origin.count("GET /token"), 0u);
  const auto rejected = get({"", "hush"});
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().what, failure::kind::denied);
  EXPECT_EQ(said(rejected).find("hush"), std::string::npos);
  EXPECT_EQ(origin.count("GET /token"), 1u);
}

TEST_F(repository_test, mirrors_are_asked_in_their_order_and_told_for_whom) {
  tests::registry empty, mirror;
  mirror.add_manifest("team/web", "1", text);
  auto all = [&](const std::string& registry) {
    return std::vector{at("http://" + empty.address() + "/v2", registry),
                       at("http://" + mirror.address() + "/v2", registry),
                       at("http://" + origin.address() + "/v2", registry)};
  };
  EXPECT_EQ(said(get({}, all(origin.address()))), digest);
  EXPECT_EQ(empty.asked().at(0), "GET /v2/team/web/manifests/1?ns=127.0.0.1%3A" + std::to_string(origin.port()));
  EXPECT_EQ(mirror.asked().size(), 1u);
  EXPECT_TRUE(origin.asked().empty());
  // One that is not trusted with tags gives the same document by its digest.
  auto careful = all(origin.address());
  careful[1].settings.can_resolve = false;
  EXPECT_EQ(said(get({}, careful)), digest);
  EXPECT_EQ(origin.asked(), std::vector<std::string>{"GET /v2/team/web/manifests/1"});
  EXPECT_EQ(said(get({}, careful, digest)), digest);
  EXPECT_EQ(origin.asked().size(), 1u);
}

TEST_F(repository_test, a_mirror_that_lies_about_a_digest_is_not_believed) {
  tests::registry mirror;
  mirror.add_manifest("team/web", digest, "other");
  auto got = get({}, {at("http://" + mirror.address() + "/v2", origin.address())}, digest);
  ASSERT_FALSE(got);
  EXPECT_NE(said(got).find("the digest of the manifest is"), std::string::npos);
}

TEST_F(repository_test, headers_and_root_of_a_host_are_used) {
  origin.behave({.root = "/proxy/hub"});
  auto mirror = at("http://" + origin.address() + "/proxy/hub", "docker.io");
  mirror.settings.headers = {{"X-Team", "red"}};
  EXPECT_EQ(said(get({}, {mirror})), digest);
  EXPECT_EQ(origin.field("x-team"), "red");
}

TEST_F(repository_test, passwords_do_not_follow_to_other_servers) {
  tests::registry storage;
  auto blob = storage.add_blob("text");
  origin.behave({.user = "joe", .password = "secret", .blobs_at = "http://" + storage.address()});
  repository from(*oci::parse_reference(name), *hosts_of(origin.address(), {}), {"joe", "secret"});
  EXPECT_EQ(*from.blob(blob), "text");
  EXPECT_EQ(storage.field("authorization"), "");
}

TEST_F(repository_test, a_registry_of_this_machine_may_speak_tls) {
  auto random = certificates::system_random();
  certificates::validity when{std::chrono::system_clock::now()};
  auto ca = certificates::make_authority("ca", when, random).value();
  auto own = certificates::issue(ca, {.common_name = "r", .ip_addresses = {"127.0.0.1"}, .server = true}, when, random);
  auto context =
      tls::context::server({.certificate_pem = own->certificate_pem, .key_pem = own->key.private_pem(), .alpn = {}});
  ASSERT_TRUE(context);
  tests::registry secured({}, *context);
  secured.add_manifest("team/web", "1", text);
  EXPECT_EQ(said(get({}, *hosts_of(secured.address(), {}))), digest);
  auto strict = at("https://" + secured.address() + "/v2", secured.address());
  strict.secure = *tls::context::client({});
  auto refused = get({}, {strict});
  EXPECT_NE(said(refused).find("tls: "), std::string::npos) << said(refused);
  strict.secure = *tls::context::client({.ca_pem = ca.certificate_pem});
  EXPECT_EQ(said(get({}, {strict})), digest);
}

TEST_F(repository_test, a_dead_server_is_named_with_its_reason) {
  auto got = get({}, {at("http://127.0.0.1:1/v2", "127.0.0.1:1")});
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().what, failure::kind::unreachable);
  EXPECT_EQ(got.error().text, "failed to do request: Get \"http://127.0.0.1:1/v2/team/web/manifests/1\": dial tcp "
                              "127.0.0.1:1: connect: connection refused");
}

} // namespace
} // namespace troupe::net::registry
