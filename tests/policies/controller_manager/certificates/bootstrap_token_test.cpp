#include "policies/controller_manager/certificates/bootstrap_token.hpp"
#include "policies/text/base64.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;
const api::group_resource some_secrets{"", "secrets"};

TEST(bootstrap_token, it_goes_when_its_time_has_come) {
  world w;
  auto put = [&](std::string_view ns, std::string_view end) {
    auto body = document("{'metadata':{'name':'t'},'type':'bootstrap.kubernetes.io/token','data':{}}");
    body["metadata"].as_object()["namespace"] = ns;
    if (!end.empty()) body["data"].as_object()["expiration"] = text::encode_base64(end);
    w.put(some_secrets, std::move(body));
    return plan_bootstrap_token(w.table(some_secrets), {std::string(ns), "t"}, w.now);
  };
  EXPECT_TRUE(put("kube-system", "").idle());
  auto p = put("kube-system", "2026-11-22T12:01:00Z");
  EXPECT_TRUE(p.idle());
  EXPECT_EQ(p.requeue_after, api::duration(1min));
  EXPECT_EQ(steps_of(put("kube-system", "2026-11-22T12:00:00Z")), "remove secrets/t");
  EXPECT_EQ(steps_of(put("kube-system", "soon")), "remove secrets/t");
  EXPECT_TRUE(put("default", "2020-01-01T00:00:00Z").idle()) << "such tokens are in kube-system only";
}

} // namespace

} // namespace troupe::policies::controllers
