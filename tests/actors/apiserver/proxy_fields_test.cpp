#include "actors/apiserver/sessions/proxy_fields.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::apiserver {
namespace {

const policies::routing::proxy_links links("/proxy", "10.0.0.1:80", "api");

TEST(proxy_fields, keep_the_senders_credentials_from_pods) {
  net::http::request r;
  r.fields = {{"Host", "api"},
              {"authorization", "Bearer secret"},
              {"Impersonate-User", "root"},
              {"Impersonate-Extra-x", "y"},
              {"X-Remote-User", "root"},
              {"Proxy-Authorization", "Basic secret"},
              {"Cookie", "mine"},
              {"Sec-WebSocket-Protocol", "base64url.bearer.authorization.k8s.io.c2VjcmV0, chat"}};
  auto peer = std::make_shared<net::http::peer>();
  peer->address = "192.168.0.9";
  r.peer = peer;
  auto out = request_fields_behind(r, "/proxy/x", false);
  for (auto [name, value] : out)
    EXPECT_EQ(value.find("secret"), std::string_view::npos) << name;
  for (auto gone : {"Impersonate-User", "Impersonate-Extra-x", "X-Remote-User"})
    EXPECT_FALSE(out.contains(gone)) << gone;
  EXPECT_EQ(out.find("host"), "api");
  EXPECT_EQ(out.find("cookie"), "mine");
  EXPECT_EQ(out.find("sec-websocket-protocol"), "chat");
  EXPECT_EQ(out.find("x-forwarded-for"), "192.168.0.9");
  EXPECT_EQ(out.find("x-forwarded-uri"), "/proxy/x");
}

TEST(proxy_fields, of_a_connection_end_with_it) {
  net::http::request r;
  r.fields = {{"Connection", "keep-alive, X-Mine"}, {"X-Mine", "1"}, {"Keep-Alive", "5"},
              {"X-Forwarded-For", "10.9.9.9"},      {"TE", "gzip"},  {"Upgrade", "websocket"}};
  r.peer = std::make_shared<net::http::peer>(net::http::peer{.address = "192.168.0.9"});
  auto plain = request_fields_behind(r, "/", false), upgraded = request_fields_behind(r, "/", true);
  EXPECT_EQ(plain.find("connection"), "close");
  for (auto gone : {"x-mine", "keep-alive", "te", "upgrade"})
    EXPECT_FALSE(plain.contains(gone)) << gone;
  EXPECT_EQ(plain.find("x-forwarded-for"), "10.9.9.9, 192.168.0.9");
  EXPECT_EQ(upgraded.find("connection"), "Upgrade");
  EXPECT_EQ(upgraded.find("upgrade"), "websocket");
}

TEST(proxy_fields, leave_encodings_away_only_where_links_are_looked_for) {
  net::http::request r;
  r.fields = {{"Accept", "*/*"}, {"Accept-Encoding", "gzip"}};
  EXPECT_TRUE(request_fields_behind(r, "/", false).contains("accept-encoding"));
  r.fields.set("Accept", "text/html,*/*");
  EXPECT_FALSE(request_fields_behind(r, "/", false).contains("accept-encoding"));
}

TEST(proxy_fields, of_an_answer_lead_back_through_the_proxy) {
  auto out = answer_fields_before({{"Location", "/next"},
                                   {"Access-Control-Allow-Origin", "*"},
                                   {"Transfer-Encoding", "chunked"},
                                   {"Set-Cookie", "a"},
                                   {"Set-Cookie", "b"}},
                                  links, false);
  EXPECT_EQ(out.find("location"), "/proxy/next");
  EXPECT_EQ(out.count("set-cookie"), 2U);
  EXPECT_EQ(out.size(), 3U);
}

} // namespace
} // namespace troupe::actors::apiserver
