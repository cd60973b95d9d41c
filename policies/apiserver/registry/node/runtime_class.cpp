#include "policies/api/views/node_v1.hpp"
#include "policies/apiserver/fields/node_v1.hpp"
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
  const nodev1::runtime_class_field runtime(body);
  check_required_name(out, runtime.handler(), is_dns_label);
  if (const auto overhead = runtime.overhead().pod_fixed())
    check_resource_list(out, field_path("overhead.limits"), overhead.document());
  check_labels(out, runtime.scheduling().node_selector());
  const auto tolerations = runtime.scheduling().tolerations();
  check_tolerations(out, tolerations, tolerations.if_array());
  std::set<std::string> seen;
  for (const auto& toleration : tolerations) {
    auto text = json::serialize(toleration.document());
    if (!seen.insert(text).second) out.duplicate_shown(toleration, text);
  }
}

void check_runtime_class_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, nodev1::runtime_class_field(body).handler(), nodev1::runtime_class_field(old).handler());
}

void warn_runtime_class(texts& out, const change& c) {
  for (auto& m : nodev1::runtime_class_field(c.body).scheduling().node_selector().document())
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
