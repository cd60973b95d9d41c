#include "policies/apiserver/routing/proxy_links.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::routing {
namespace {

const proxy_links links("/api/v1/namespaces/a/pods/p/proxy", "10.1.2.3:80", "localhost:8001");

TEST(proxy_links, lead_through_the_proxy) {
  struct test_case {
    const char *link, *expected;
  };
  for (auto& c : {test_case{"/login", "/api/v1/namespaces/a/pods/p/proxy/login"},
                  {"/", "/api/v1/namespaces/a/pods/p/proxy/"},
                  {"/a?b=/c#/d", "/api/v1/namespaces/a/pods/p/proxy/a?b=/c#/d"},
                  {"http://10.1.2.3:80/x", "/api/v1/namespaces/a/pods/p/proxy/x"},
                  {"//10.1.2.3:80/x", "/api/v1/namespaces/a/pods/p/proxy/x"},
                  {"http://localhost:8001/x", "http://localhost:8001/api/v1/namespaces/a/pods/p/proxy/x"},
                  {"/api/v1/namespaces/a/pods/p/proxy/x", "/api/v1/namespaces/a/pods/p/proxy/x"},
                  {"next.html", "next.html"},
                  {"../up", "../up"},
                  {"", ""},
                  {"#here", "#here"},
                  {"mailto:a@b//c", "mailto:a@b//c"},
                  {"https://example.com/x", "https://example.com/x"},
                  {"http://10.1.2.3:80", "http://10.1.2.3:80"}})
    EXPECT_EQ(links.link(c.link), c.expected) << c.link;
}

TEST(proxy_links, are_found_in_the_attributes_of_pages) {
  const std::string to = "/api/v1/namespaces/a/pods/p/proxy/x";
  struct test_case {
    std::string page, expected;
  };
  for (auto& c : {test_case{R"(<a href="/x">x</a>)", "<a href=\"" + to + "\">x</a>"},
                  {"<A class=b HREF = '/x' >/x", "<A class=b HREF = '" + to + "' >/x"},
                  {"<img src=/x alt=/x>", "<img src=" + to + " alt=/x>"},
                  {"<!-- <a href=\"/x\"> --><b href=\"/x\"></b>", "<!-- <a href=\"/x\"> --><b href=\"/x\"></b>"},
                  {"<script src=\"/x\">if (a<b) '<a href=\"/x\">'</script><a href='/x'>",
                   fmt::format(R"(<script src="{0}">if (a<b) '<a href="/x">'</script><a href='{0}'>)", to)},
                  {"1 < 2 <br/> <input disabled src=\"/x\"/>", "1 < 2 <br/> <input disabled src=\"" + to + "\"/>"}})
    EXPECT_EQ(links.page(c.page), c.expected);
}

TEST(proxy_links, survive_pages_that_end_anywhere) {
  const std::string page = "<!DOCTYPE html><a href=\"/x\" =b c='d'><!-- --><script>x</script><img src=/x>";
  for (std::size_t n = 0; n <= page.size(); ++n)
    EXPECT_GE(links.page(page.substr(0, n)).size(), n);
}

} // namespace
} // namespace troupe::policies::routing
