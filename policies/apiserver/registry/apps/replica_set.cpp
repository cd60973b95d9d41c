#include "policies/apiserver/fields/apps_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/replica_rules.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void set_replica_set(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_absent(*spec, "replicas", 1);
  set_template(*spec);
}

void check_replica_set(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  const auto fields = appsv1::replica_set_field(body).spec();
  check_not_negative(out, fields.replicas());
  check_not_negative(out, fields.min_ready_seconds());
  // Kubernetes calls it a deployment here too.
  check_controller_selector(out, spec, "deployment");
  check_controlled_template(out, spec_at, spec);
}

constexpr column replica_set_columns[] = {
    name_column, desired_column,    current_column, ready_column,
    age_column,  containers_column, images_column,  selector_column,
};

} // namespace

kind replica_set_kind() {
  return {.defaults = set_replica_set,
          .valid = {.always = check_replica_set, .update = check_selector_update, .status = check_replica_set_status},
          .warn = warn_replicated,
          .columns = table_columns<replica_set_columns>};
}

} // namespace troupe::policies::kinds
