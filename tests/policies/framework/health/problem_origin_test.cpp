#include "policies/framework/health/problem_origin.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::health {
namespace {

TEST(problem_origin_test, a_subject_names_its_type_and_namespace) {
  const auto ingress = parse_object_path("ingresses.networking.k8s.io/shop/web").value();
  EXPECT_EQ(ingress.group + " " + ingress.resource + " " + ingress.ns, "networking.k8s.io ingresses shop");
  EXPECT_EQ(parse_object_path("nodes/a").value().ns, "");
  for (const auto* other : {"", "pods", "/var/lib/troupe", "manifest a/b/c.yaml", "pods//web"})
    EXPECT_FALSE(parse_object_path(other)) << other;
}

TEST(problem_origin_test, the_log_gets_no_secrets_of_tenants) {
  const auto logged = [](const char* reason, const char* subject) {
    return cause_for_log({.reason = reason, .subject = subject, .cause = "text", .fix = ""});
  };
  EXPECT_EQ(logged("QuorumLost", ""), "text");
  EXPECT_EQ(logged("ReasonOfALaterRelease", "pods/shop/web"), "[restricted] text");
  EXPECT_EQ(logged("ManifestsNotApplied", "manifest a.yaml"), "[restricted] text");
  EXPECT_EQ(logged("ReconcileFailing", "jobs.batch/shop/a"), outside_text::withheld);
  EXPECT_EQ(logged("VolumeCleanupFailed", ""), outside_text::withheld);
}

} // namespace
} // namespace troupe::policies::health
