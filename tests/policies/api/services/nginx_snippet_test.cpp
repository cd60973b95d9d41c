#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/services/nginx_snippet.hpp"
#include <algorithm>
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::ingress {
namespace {

constexpr std::string_view file_server_snippet = R"(server_tokens off; # A comment; with { and '
proxy_hide_header X-Powered-By;
location ~* "^/(?:config|d{1,2})/" {
  deny all;
}
location = /.well-known/caldav { return 301 $scheme://${host}/dav; }
location = /robots.txt { allow all; access_log off; }
location /-/reload{return 444;}
rewrite ^/\.well-known/webfinger /index.php?a=b last;
more_set_headers 'X-A: b; "c"' "X-D:";
add_header X-E "f\"g" always;)";

TEST(nginx_snippet, translates_locations_rewrites_and_headers) {
  const auto snippet = translate_snippet(file_server_snippet);
  EXPECT_EQ(snippet.untranslated, std::vector<std::string>());
  EXPECT_EQ(snippet.rules, (std::vector<snippet_rule>{{R"(^/\.well-known/webfinger)", 0, "/index.php?a=b"},
                                                      {R"(^/\.well\-known/caldav\z)", 301, "$scheme://${host}/dav"},
                                                      {"(?i)^/(?:config|d{1,2})/", 403, ""},
                                                      {R"(^/\-/reload)", 403, ""}}));
  using enum snippet_header::action;
  EXPECT_EQ(snippet.response_headers,
            (std::vector<snippet_header>{
                {remove, "X-Powered-By", ""}, {set, "X-A", "b; \"c\""}, {remove, "X-D", ""}, {add, "X-E", "f\"g"}}));
}

TEST(nginx_snippet, other_restrictions_stay_unenforced) {
  for (const std::string snippet :
       {"deny all;", "location /a { allow 10.0.0.0/8; deny all; }", "location /a { allow all; deny all; }",
        "location / { deny all; }", "if ($uri ~ a) { return 403; }", "location /a { location /a/b { deny all; } }",
        "location /a { deny all; ", "location /a { deny all }", "location @a { deny all; }",
        "add_header A 'b; deny all;", "location /a { auth_basic on; }", "location /a { deny all; } } auth_basic on;"})
    EXPECT_TRUE(has_unenforced_restriction(translate_snippet(snippet))) << snippet;
}

TEST(nginx_snippet, an_untranslated_response_closes_its_location_or_the_ingress) {
  for (const std::string snippet : {"if ($uri ~ a) { return\t403; }", "if ($uri ~ a) { return 503; }", "return 500;",
                                    "if ($cookie_a = '') { return 302 /login; }", "if ($host = a) { return  404; }",
                                    "if ($uri ~ a) { rewrite ^ /login redirect; }", "rewrite ^/admin /login redirect;"})
    EXPECT_TRUE(has_unenforced_restriction(translate_snippet(snippet))) << snippet;
  for (const std::string snippet : {"if ($host = 'www.a') { return 301 https://a$request_uri; }",
                                    "if ($request_method = OPTIONS) { return 204; }", "rewrite ^(/ui)$ $1/ redirect;",
                                    "if ($request_uri = /) { return 302 /ui; }", "if ($cors = true) { return 204; }"})
    EXPECT_FALSE(has_unenforced_restriction(translate_snippet(snippet))) << snippet;
  for (const std::string snippet :
       {"location = /robots.txt { return 200 a; }",
        "location /a { if ($request_method = OPTIONS) { return 204; } proxy_pass http://b; }"})
    EXPECT_TRUE(translate_snippet(snippet).rules.empty()) << snippet;
  for (const std::string snippet : {"location /a { return 200 ok; }", "location /a { rewrite ^ / permanent; }"}) {
    const auto translated = translate_snippet(snippet);
    EXPECT_EQ(translated.rules, (std::vector<snippet_rule>{{"^/a", 503, ""}})) << snippet;
    EXPECT_FALSE(has_unenforced_restriction(translated)) << snippet;
  }
}

TEST(nginx_snippet, unsafe_forms_are_not_translated) {
  for (const std::string snippet : {"rewrite ^/a/(.*) /admin/$1 last;", "rewrite ^/.well-known/a|b /c last;",
                                    R"(add_header A "b\r\nC: d";)", "add_header A $b;", "add_header Content-Length 1;",
                                    "more_set_headers -s 404 'A: b';", "more_clear_headers X-*;"}) {
    const auto translated = translate_snippet(snippet);
    EXPECT_EQ(translated.untranslated, std::vector{snippet});
    EXPECT_TRUE(translated.rules.empty() && translated.response_headers.empty()) << snippet;
  }
}

TEST(nginx_snippet, a_denial_beyond_a_limit_stays_unenforced) {
  std::string snippet;
  for (std::size_t i = 0; i < snippet_rules_max; ++i)
    snippet += "location /a { deny all; }";
  EXPECT_FALSE(has_unenforced_restriction(translate_snippet(snippet)));
  EXPECT_TRUE(has_unenforced_restriction(translate_snippet(snippet + "location /b { deny all; }")));
  EXPECT_TRUE(has_unenforced_restriction(translate_snippet(snippet + std::string(snippet_bytes_max, ' '))));
  std::string deep;
  while (deep.size() < snippet_bytes_max - 2)
    deep += "a{";
  EXPECT_EQ(translate_snippet(deep).untranslated.size(), 1U);
}

TEST(nginx_snippet, a_warning_names_the_directive_without_its_arguments) {
  EXPECT_EQ(annotation_warning("server-snippet", file_server_snippet), "");
  const auto warning = annotation_warning("configuration-snippet", "add_header A b; proxy_set_header Key swordfish;");
  EXPECT_NE(warning.find("\"proxy_set_header\""), std::string::npos) << warning;
  EXPECT_EQ(warning.find("swordfish"), std::string::npos) << warning;
}

TEST(nginx_snippet, mutations_give_only_printable_rules_and_headers) {
  constexpr std::string_view alphabet = "{};#'\"\\$ \n\r\tn~=/\xff";
  const auto is_printable = [](const std::string& text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
  };
  for (unsigned seed = 0; seed < 5000; ++seed) {
    std::mt19937 random(seed);
    std::string input(file_server_snippet);
    for (auto edits = 1 + (random() % 4); edits > 0; --edits)
      input.replace(random() % input.size(), random() % 3, random() % 3, alphabet[random() % alphabet.size()]);
    const auto snippet = translate_snippet(input);
    for (const auto& rule : snippet.rules)
      ASSERT_TRUE(is_printable(rule.pattern + rule.target)) << input;
    for (const auto& header : snippet.response_headers)
      ASSERT_TRUE(is_printable(header.name + header.value)) << input;
  }
}

} // namespace
} // namespace troupe::policies::ingress
