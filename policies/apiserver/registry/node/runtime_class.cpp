#include "policies/api/views/node_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_runtime_class(json::object& body) {
  if (auto* overhead = object_in(body, "overhead")) normalize_quantities(*overhead, "podFixed");
}

void check_runtime_class(report& out, const json::object& body) {
  check_required_name(out, field_path("handler"), api::string_at(body, {"handler"}), is_dns_label);
  if (auto* overhead = api::object_at(body, {"overhead", "podFixed"}))
    check_resource_list(out, field_path("overhead.limits"), *overhead);
  constexpr field_path at("scheduling");
  check_labels(out, at / "nodeSelector", api::object_at(body, {"scheduling", "nodeSelector"}));
  auto list = at / "tolerations";
  auto* tolerations = api::array_at(body, {"scheduling", "tolerations"});
  check_tolerations(out, list, tolerations);
  std::set<std::string> seen;
  for (const auto& [toleration_at, toleration] : objects_in(list, tolerations)) {
    auto text = json::serialize(toleration);
    if (!seen.insert(text).second) out.duplicate_shown(toleration_at, text);
  }
}

void check_runtime_class_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, field_path("handler"), body.if_contains("handler"), old.if_contains("handler"));
}

void warn_runtime_class(texts& out, const change& c) {
  for (auto& m : api::object_or_empty(c.body, {"scheduling", "nodeSelector"}))
    if (auto advice = label_advice(m.key()); !advice.empty())
      out.push_back(fmt::format("scheduling.nodeSelector: {}", advice));
}

constexpr column runtime_class_columns[] = {
    name_column,
    {"Handler", "string", "", 0, "Configuration of the container runtime.",
     cell([](nodev1::runtime_class object) { return object.handler(); })},
    age_column,
};

} // namespace

kind runtime_class_kind() {
  return {.defaults = set_runtime_class,
          .valid = {.always = check_runtime_class,
                    .update = check_runtime_class_update,
                    .finalizers = finalizer_rule::any_name},
          .warn = warn_runtime_class,
          .columns = table_columns<runtime_class_columns>};
}

} // namespace troupe::policies::kinds
