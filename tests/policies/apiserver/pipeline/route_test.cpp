#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/pipeline/route.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

struct route_case {
  const char *method, *path;
  int code; ///< 0: there is such a route
};

TEST(check_route, lets_through_what_the_api_has_and_nothing_that_only_looks_like_it) {
  for (auto& c : {
           route_case{"GET", "/api/v1/namespaces/a/secrets/s", 0},
           {"GET", "/api/v1/secrets", 0},
           {"GET", "/api/v1/secrets/s", 404},
           {"POST", "/api/v1/secrets", 405},
           {"GET", "/api/v1/watch/secrets", 0},
           {"GET", "/api/v1/watch/secrets/s", 404},
           {"GET", "/api/v1/watch/namespaces/a/secrets/s", 0},
           {"GET", "/api/v1/watch/namespaces/a/secrets/s/scale", 404},
           {"GET", "/apis/apps/v1/watch/namespaces/a/deployments/d/scale", 404},
           {"GET", "/apis/apps/v1/namespaces/a/deployments/d/scale", 0},
           {"GET", "/apis/apps/v1/namespaces/a/deployments/d/scale/x", 404},
           {"GET", "/api/v1/watch/namespaces/a/pods/p/log", 404},
           {"GET", "/api/v1/namespaces/a/pods/p/log", 0},
           {"GET", "/api/v1/namespaces/a/pods/p/log/x", 404},
           {"POST", "/api/v1/namespaces/a/pods/p/log", 405},
           {"GET", "/api/v1/namespaces/a/pods/p/exec", 0},
           {"POST", "/api/v1/namespaces/a/pods/p/exec", 0},
           {"DELETE", "/api/v1/namespaces/a/pods/p/exec", 405},
           {"PATCH", "/api/v1/namespaces/a/pods/p/attach", 405},
           {"GET", "/api/v1/namespaces/a/pods/p/nonsense", 404},
           {"GET", "/api/v1/namespaces/a/pods/p:80/proxy", 0},
           {"DELETE", "/api/v1/namespaces/a/services/https:s:443/proxy/any/path//at/../all/", 0},
           {"OPTIONS", "/api/v1/nodes/n/proxy/x", 0},
           {"OPTIONS", "/api/v1/namespaces/a/pods/p/exec", 405},
           {"HEAD", "/api/v1/namespaces/a/pods/p/proxy/x", 0},
           {"TRACE", "/api/v1/namespaces/a/pods/p/proxy/x", 405},
           {"GET", "/api/v1/watch/namespaces/a/pods/p/proxy/x", 404},
           {"GET", "/api/v1/namespaces/a/configmaps/c/proxy/x", 404},
           {"GET", "/api/v1/nodes/n", 0},
           {"GET", "/api/v1/namespaces/a/nodes/n", 404},
           {"GET", "/api/v1/namespaces/a/nodes", 404},
           {"GET", "/api/v1/namespaces/a", 0},
           {"GET", "/api/v1/watch/namespaces/a", 0},
           {"PUT", "/api/v1/namespaces/a/finalize", 0},
           {"GET", "/api/v1/watch/namespaces/a/status", 404},
           {"GET", "/api/v1/namespaces/a/namespaces/b", 404},
           {"GET", "/api/v1/namespaces/a/namespaces", 404},
           {"GET", "/api/v1/namespaces/a/nonsense", 404},
       }) {
    auto path = routing::parse_path(c.path);
    ASSERT_TRUE(path) << c.path;
    auto* type = schema::registry::builtin().find(path->group, path->version, path->resource);
    auto got = check_route(type, *path, c.method);
    EXPECT_EQ(got ? 0 : got.error().code, c.code) << c.method << ' ' << c.path;
  }
}

} // namespace
} // namespace troupe::policies::pipeline
