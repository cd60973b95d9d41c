#include "policies/api/cli/proxy_route.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlProxyRoute, PrefixesAndFilters) {
  using target = proxy_route::target;
  arguments flags;
  flags.set("api-prefix", "/k8s");
  flags.set("www", "site");
  flags.set("reject-methods", "^DELETE$");
  const proxy_router router(flags);
  const auto route = [&](const std::string& path, std::string_view host = "[::1]:8001",
                         std::string_view method = "GET") {
    return router.route(method, host, path, replace_all(path, "%65", "e"));
  };
  EXPECT_EQ(route("/k8s/api/v1/nod%65s").to, target::api);
  EXPECT_EQ(route("/k8s/api/v1/nod%65s").path, "/api/v1/nod%65s");
  EXPECT_EQ(route("/static/a.js").to, target::file);
  EXPECT_EQ(route("/api").to, target::not_found);
  EXPECT_EQ(route("/k8s/api", "localhost.example.com").to, target::forbidden);
  EXPECT_EQ(route("/k8s/api", "localhost", "DELETE").to, target::forbidden);
  for (const auto* path : {"/static/../a", "/k8s/api/v1/namespaces/a/pods/b/%65xec", "/k8s//api/v1/pods/b/exec"})
    EXPECT_EQ(route(path).to, target::forbidden) << path;
}

} // namespace
} // namespace troupe::policies::kubectl
