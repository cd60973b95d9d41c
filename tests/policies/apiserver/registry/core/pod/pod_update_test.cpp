#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

namespace {
const std::string refused =
    "spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`,...";
}

TEST(pod_update, only_a_few_fields_change) {
  run_update_rules("v1", "Pod", valid_pod,
                   {{"nothing", {}, {}},
                    {"another image", {{"spec.containers[0].image", R"("i:2")"}}, {}},
                    {"a deadline", {{"spec.activeDeadlineSeconds", "5"}}, {}},
                    {"a new toleration", {{"spec.tolerations", R"([{"key":"a","operator":"Exists"}])"}}, {}},
                    {"labels", {{"metadata.labels", R"({"a":"b"})"}}, {}},
                    {"another command", {{"spec.containers[0].command", R"(["sh"])"}}, {refused}},
                    {"another node", {{"spec.nodeName", R"("n")"}}, {refused}},
                    {"one more container",
                     {{"spec.containers[1]",
                       R"({"name":"d","image":"i","imagePullPolicy":"Always","terminationMessagePolicy":"File"})"}},
                     {"spec.containers: Forbidden: pod updates may not add or remove containers"}}});
}

TEST(pod_update, deadlines_get_shorter) {
  auto old = api::json::parse(valid_pod).as_object();
  api::set_at(old, {"spec", "activeDeadlineSeconds"}, 10);
  run_update_rules("v1", "Pod", api::json::serialize(old),
                   {{"shorter", {{"spec.activeDeadlineSeconds", "9"}}, {}},
                    {"longer",
                     {{"spec.activeDeadlineSeconds", "11"}},
                     {"spec.activeDeadlineSeconds: Invalid value: 11: must be less than or equal to previous value"}},
                    {"none",
                     {{"spec.activeDeadlineSeconds", "-"}},
                     {"spec.activeDeadlineSeconds: Invalid value: null: must not update from a positive integer to "
                      "nil value"}}});
}

TEST(pod_update, tolerations_stay_and_gates_go) {
  auto old = api::json::parse(valid_pod).as_object();
  api::set_at(old, {"spec", "tolerations"},
              api::json::parse(R"([{"key":"a","operator":"Exists","effect":"NoExecute"}])"));
  api::set_at(old, {"spec", "schedulingGates"}, api::json::parse(R"([{"name":"g"}])"));
  run_update_rules(
      "v1", "Pod", api::json::serialize(old),
      {{"a time for a toleration", {{"spec.tolerations[0].tolerationSeconds", "5"}}, {}},
       {"one fewer toleration",
        {{"spec.tolerations", "[]"}},
        {"spec.tolerations: Forbidden: existing toleration can not be modified except its tolerationSeconds"}},
       {"the gate opens", {{"spec.schedulingGates", "-"}}, {}},
       {"another gate",
        {{"spec.schedulingGates[1]", R"({"name":"h"})"}},
        {"spec.schedulingGates[1].name: Forbidden: only deletion is allowed, but found new scheduling gate 'h'"}},
       {"a narrower selector while gated", {{"spec.nodeSelector", R"({"a":"b"})"}}, {}}});
}

TEST(pod_update, an_empty_optional_struct_is_a_change) {
  run_update_rules("v1", "Pod", valid_pod,
                   {{"an empty map", {{"spec.nodeSelector", "{}"}}, {}},
                    {"an empty affinity", {{"spec.affinity", "{}"}}, {"spec: Forbidden: pod updates may not..."}}});
}

TEST(pod_update, annotations_that_admission_relied_on_are_fixed_in_every_kind_of_update) {
  const auto errors_of = [](auto check, const api::json::object& now, const api::json::object& old) {
    api::field_errors errors;
    report out(errors, &old);
    check(out, now, old);
    return errors.size() == 1 ? errors[0].message() : std::to_string(errors.size()) + " errors";
  };
  for (const std::string key : {"kubernetes.io/config.mirror", "container.apparmor.security.beta.kubernetes.io/c"}) {
    const std::string name = key.ends_with("mirror") ? "mirror pod annotation" : "AppArmor annotations";
    const auto plain = api::parse_or_empty(valid_pod);
    auto first = plain, second = plain;
    api::set_at(first, {"metadata", "annotations", key}, "runtime/default");
    api::set_at(second, {"metadata", "annotations", key}, "unconfined");
    for (const auto check : {check_pod_update, check_pod_status}) {
      EXPECT_EQ(errors_of(check, first, first), "0 errors");
      EXPECT_EQ(errors_of(check, first, plain), "Forbidden: may not add " + name);
      EXPECT_EQ(errors_of(check, plain, first), "Forbidden: may not remove or update " + name);
      EXPECT_EQ(errors_of(check, second, first), "Forbidden: may not remove or update " + name);
    }
  }
}

TEST(pod_update, only_changed_annotations_are_validated) {
  for (const std::string_view path : {R"(metadata.annotations."controller.kubernetes.io/pod-deletion-cost")",
                                      R"(metadata.annotations."seccomp.security.alpha.kubernetes.io/pod")"}) {
    const change invalid{path, R"("x")"};
    auto stored = api::parse_or_empty(valid_pod);
    apply_change(stored, invalid);
    for (const auto mode : {write::update, write::status}) {
      run_update_rules("v1", "Pod", valid_pod, {{"new", {invalid}, {"metadata.annotations..."}}}, mode);
      run_update_rules("v1", "Pod", api::json::serialize(stored), {{"stored", {}, {}}}, mode);
    }
  }
}

TEST(pod_update, a_gated_pod_cannot_fill_an_empty_node_selector_term) {
  const std::string terms =
      "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";
  auto old = api::parse_or_empty(valid_pod);
  apply_change(old, {"spec.schedulingGates", R"([{"name":"g"}])"});
  apply_change(old, {terms, "[{}]"});
  const change filled{terms, R"([{"matchExpressions":[{"key":"a","operator":"Exists"}]}])"};
  run_update_rules("v1", "Pod", api::json::serialize(old), {{"filled", {filled}, {terms + "[0]: Invalid value: ..."}}});
}

} // namespace troupe::policies::validation
