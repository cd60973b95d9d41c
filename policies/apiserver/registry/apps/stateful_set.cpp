#include "policies/api/schema/equality.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/apiserver/fields/apps_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/replica_rules.hpp"
#include "policies/apiserver/registry/common/workload.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_stateful_set(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  fill_blank(*spec, "podManagementPolicy", "OrderedReady");
  if (auto* strategy = need_object(*spec, "updateStrategy")) {
    if (blank(*strategy, "type")) {
      (*strategy)["type"] = "RollingUpdate";
      need_object(*strategy, "rollingUpdate");
    }
    // A strategy that names its type and nothing else keeps `rollingUpdate` unset.
    if (appsv1::stateful_set_update_strategy(strategy).type() == "RollingUpdate")
      if (auto* rolling = object_in(*strategy, "rollingUpdate")) fill_absent(*rolling, "partition", 0);
  }
  if (auto* retention = need_object(*spec, "persistentVolumeClaimRetentionPolicy")) {
    fill_blank(*retention, "whenDeleted", "Retain");
    fill_blank(*retention, "whenScaled", "Retain");
  }
  fill_absent(*spec, "replicas", 1);
  fill_absent(*spec, "revisionHistoryLimit", revision_history);
  each(*spec, "volumeClaimTemplates", [](json::object& claim) {
    claim["apiVersion"] = "v1";
    claim["kind"] = "PersistentVolumeClaim";
    set_persistent_volume_claim(claim);
  });
  set_template(*spec);
}

void check_stateful_update(report& out, const appsv1::stateful_set_spec_field& spec) {
  const auto type = spec.update_strategy().type();
  const auto rolling = spec.update_strategy().rolling_update();
  if (type.empty()) return out.required(spec.update_strategy());
  if (type == "OnDelete" || type == "Recreate") {
    if (rolling)
      out.invalid_shown(rolling, shown_as("apps.v1.RollingUpdateStatefulSetStrategy", rolling.raw()),
                        "only allowed for updateStrategy 'RollingUpdate'");
  } else if (type != "RollingUpdate") {
    out.invalid_shown(spec.update_strategy(),
                      shown_as("apps.v1.StatefulSetUpdateStrategy", spec.update_strategy().raw()),
                      "must be 'RollingUpdate', 'OnDelete', or 'Recreate'");
  } else if (rolling) {
    check_not_negative(out, rolling.partition());
    const auto unavailable = rolling.max_unavailable();
    if (!unavailable.is_set()) return;
    check_count_or_percent(out, unavailable);
    if (number_of(unavailable.raw()) == 0) out.invalid(unavailable, unavailable.raw(), "cannot be 0");
    check_at_most_all(out, unavailable);
  }
}

/// The template with the volumes that the claims will be, and without names that the controller sets.
json::object complete_template(const appsv1::stateful_set_spec_field& spec) {
  json::object pod = spec.template_().document();
  for (auto name : {"subdomain", "hostname"})
    api::erase_at(pod, {"spec", name});
  json::array volumes;
  std::set<std::string_view> claimed;
  for (const auto& claim : spec.volume_claim_templates()) {
    const auto name = claim.metadata().name();
    if (!claimed.insert(*name).second) continue;
    volumes.push_back(json::object{{"name", *name}, {"persistentVolumeClaim", json::object{{"claimName", *name}}}});
  }
  if (volumes.empty()) return pod;
  for (const auto& volume : spec.template_().spec().volumes())
    if (!claimed.contains(*volume.name())) volumes.push_back(volume.document());
  api::set_at(pod, {"spec", "volumes"}, std::move(volumes));
  return pod;
}

/// What may stay as it is once the object is there.
void check_new_claims(report& out, const appsv1::stateful_set_spec_field& spec) {
  for (const auto& claim : spec.volume_claim_templates())
    check_claim_spec(out, claim.spec(), claim.spec().document());
}

void check_stateful_set(report& out, const json::object& body) {
  const auto spec = appsv1::stateful_set_field(body).spec();
  const auto policy = spec.pod_management_policy();
  if (policy.empty())
    out.required(policy);
  else if (policy != "OrderedReady" && policy != "Parallel")
    out.invalid(policy, "must be 'OrderedReady' or 'Parallel'");
  check_stateful_update(out, spec);
  if (const auto retention = spec.persistent_volume_claim_retention_policy())
    for (const auto& field : {retention.when_deleted(), retention.when_scaled()})
      check_supported(out, field, {"Retain", "Delete"});
  if (!out.updates()) check_new_claims(out, spec);
  for (const auto& field : {spec.replicas(), spec.min_ready_seconds()})
    check_not_negative(out, field);
  check_not_negative(out, spec.ordinals().start());
  if (!out.updates()) check_name_unless_empty(out, spec.service_name(), is_dns_label);
  check_controller_selector(out, spec.document(), "statefulset");
  if (check_selected(out, spec, spec.document(), {}) && !out.updates())
    check_template(out, spec.template_(), complete_template(spec));
  check_kept_running(out, spec.template_(), spec.template_().document(), "StatefulSet");
}

void check_stateful_set_update(report& out, const json::object& body, const json::object& old) {
  const auto spec = appsv1::stateful_set_field(body).spec();
  const auto before = appsv1::stateful_set_field(old).spec();
  // A template that was never valid may stay that way.
  api::field_errors errors;
  report before_update(errors);
  check_template(before_update, spec.template_(), complete_template(before));
  if (errors.empty()) check_template(out, spec.template_(), complete_template(spec));
  auto rest = spec.document();
  for (auto name : {"replicas", "template", "updateStrategy", "minReadySeconds", "ordinals", "revisionHistoryLimit",
                    "persistentVolumeClaimRetentionPolicy"})
    take(rest, before.document(), name);
  if (!schema::equal(schema::builtin_type("apps.v1.StatefulSetSpec"), rest, before.document()))
    out.forbidden(spec, "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
                        "'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and "
                        "'minReadySeconds' are forbidden");
}

void check_stateful_set_status(report& out, const json::object& body, const json::object& old) {
  check_replica_counts(out, body,
                       {"replicas", "readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas",
                        "observedGeneration", "collisionCount"},
                       {"readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas"},
                       "status.readyReplicas");
  check_collisions(out, body, old);
}

void warn_stateful_set(texts& out, const change& c) {
  const auto spec = appsv1::stateful_set_field(c.body).spec();
  warn_template(out, c);
  for (const auto& claim : spec.volume_claim_templates())
    if (claim.spec()) about_claim(out, c.creates() ? field_path(claim) : claim / "Spec", claim.spec().document());
  if (*spec.revision_history_limit() < 0)
    say(out, spec.revision_history_limit(),
        "a negative value retains all historical revisions; a value >= 0 is recommended");
}

constexpr column stateful_set_columns[] = {
    name_column,   {"Ready", "string", "", 0, "Ready replicas out of desired replicas.", ready_of_wanted},
    age_column,    containers_column,
    images_column,
};

} // namespace

kind stateful_set_kind() {
  return {.defaults = set_stateful_set,
          .valid = {.always = check_stateful_set,
                    .update = check_stateful_set_update,
                    .status = check_stateful_set_status,
                    .name = is_dns_label},
          .warn = warn_stateful_set,
          .columns = table_columns<stateful_set_columns>};
}

} // namespace troupe::policies::kinds
