#include "tests/policies/apiserver/admission/world.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission {
namespace {

using texts = std::vector<std::string>;

std::string pod_with(const std::string& spec, const std::string& image = "a", const std::string& labels = "{}") {
  return R"({"metadata":{"name":"p","labels":)" + labels + R"(},"spec":{"serviceAccountName":"default",)" + spec +
         R"("containers":[{"name":"c","image":")" + image + R"("}]}})";
}
const std::string on_host = pod_with(R"("hostPID":true,)"), harmless = pod_with("");

struct pod_security_test : world, testing::Test {
  api::notes notes;

  pod_security_test() {
    req.notes = &notes;
    req.name = "p";
  }
  void label(std::initializer_list<std::pair<std::string, std::string>> labels) {
    api::json::object all;
    for (auto& [name, value] : labels)
      all["pod-security.kubernetes.io/" + name] = value;
    namespaces["n"] = api::object::make({{"metadata", api::json::object{{"name", "n"}, {"labels", all}}}});
  }
  std::string annotation(const std::string& name) { return notes.annotations["pod-security.kubernetes.io/" + name]; }
};

TEST_F(pod_security_test, enforce_refuses_pods_with_all_reasons) {
  set(on_host);
  EXPECT_EQ(checked(), "");
  EXPECT_EQ(annotation("enforce-policy"), "privileged:latest");
  label({{"enforce", "baseline"}, {"enforce-version", "v1.30"}});
  auto refused = check(req, *this);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, 403);
  EXPECT_EQ(refused.error().message,
            "pods \"p\" is forbidden: violates PodSecurity \"baseline:v1.30\": host namespaces "
            "(hostPID=true)");
  EXPECT_EQ(annotation("enforce-policy"), "baseline:v1.30");
  EXPECT_EQ(notes.warnings, texts{}) << "the refusal says it";
  set(harmless);
  EXPECT_EQ(checked(), "");
}

TEST_F(pod_security_test, warn_and_audit_let_pods_in) {
  label({{"warn", "baseline"}, {"audit", "baseline"}, {"audit-version", "v1.25"}});
  set(on_host);
  EXPECT_EQ(checked(), "");
  EXPECT_EQ(notes.warnings, texts{"would violate PodSecurity \"baseline:latest\": host namespaces (hostPID=true)"});
  EXPECT_EQ(annotation("audit-violations"),
            "would violate PodSecurity \"baseline:v1.25\": host namespaces (hostPID=true)");
}

TEST_F(pod_security_test, workloads_are_warned_about_and_never_refused) {
  label({{"enforce", "baseline"}});
  struct {
    std::string group, resource, around;
  } table[] = {{"apps", "deployments", R"({{"spec":{{"template":{}}}}})"},
               {"apps", "statefulsets", R"({{"spec":{{"template":{}}}}})"},
               {"apps", "daemonsets", R"({{"spec":{{"template":{}}}}})"},
               {"apps", "replicasets", R"({{"spec":{{"template":{}}}}})"},
               {"", "replicationcontrollers", R"({{"spec":{{"template":{}}}}})"},
               {"", "podtemplates", R"({{"template":{}}})"},
               {"batch", "jobs", R"({{"spec":{{"template":{}}}}})"},
               {"batch", "cronjobs", R"({{"spec":{{"jobTemplate":{{"spec":{{"template":{}}}}}}}}})"}};
  for (auto& line : table) {
    about(line.group, line.resource, "X");
    set(fmt::format(fmt::runtime(line.around), on_host));
    notes = {};
    EXPECT_EQ(checked(), "") << line.resource;
    EXPECT_EQ(notes.warnings.size(), 1u) << line.resource;
    req.subresource = "scale";
    notes = {};
    EXPECT_EQ(checked(), "");
    EXPECT_EQ(notes.warnings, texts{}) << line.resource;
    req.subresource = "";
  }
}

TEST_F(pod_security_test, an_update_counts_when_it_runs_something_else) {
  label({{"enforce", "baseline"}});
  req.what = operation::update;
  set_old(on_host);
  set(pod_with(R"("hostPID":true,)", "a", R"({"a":"b"})"));
  EXPECT_EQ(checked(), "") << "a label of a pod that was there before";
  set(pod_with(R"("hostPID":true,)", "b"));
  EXPECT_NE(checked(), "");
  req.subresource = "status";
  EXPECT_EQ(checked(), "");
}

TEST_F(pod_security_test, ephemeral_containers_are_judged) {
  label({{"enforce", "baseline"}});
  req.what = operation::update;
  req.subresource = "ephemeralcontainers";
  set_old(harmless);
  set(pod_with(R"("ephemeralContainers":[{"name":"debug","image":"a","securityContext":{"privileged":true}}],)"));
  EXPECT_EQ(checked(), "pods \"p\" is forbidden: violates PodSecurity \"baseline:latest\": privileged (container "
                       "\"debug\" must not set securityContext.privileged=true)");
}

TEST_F(pod_security_test, labels_that_say_nothing_are_refused_when_they_come) {
  about("", "namespaces", "Namespace");
  constexpr auto bad = R"({"metadata":{"name":"p","labels":{"pod-security.kubernetes.io/enforce":"strict"}}})";
  set(bad);
  EXPECT_EQ(checked(),
            "Namespace \"p\" is invalid: metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "
            "\"strict\": must be one of privileged, baseline, restricted");
  req.what = operation::update;
  set_old(R"({"metadata":{"name":"p"}})");
  EXPECT_NE(checked(), "");
  set_old(bad);
  EXPECT_EQ(checked(), "") << "they were there before";
}

TEST_F(pod_security_test, pods_of_unreadable_labels_are_judged_as_restricted) {
  label({{"enforce", "strict"}});
  set(harmless);
  EXPECT_NE(checked().find("violates PodSecurity \"restricted:latest\""), std::string::npos);
  EXPECT_EQ(
      annotation("error"),
      "Failed to parse policy: metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: \"strict\": must "
      "be one of privileged, baseline, restricted");
}

} // namespace
} // namespace troupe::policies::admission
