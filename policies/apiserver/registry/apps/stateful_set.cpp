#include "policies/api/schema/equality.hpp"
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
    if (api::string_at(*strategy, {"type"}) == "RollingUpdate")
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

void check_stateful_update(report& out, const json::object& spec) {
  auto at = spec_at / "updateStrategy";
  auto rolling_at = at / "rollingUpdate";
  auto type = api::string_at(spec, {"updateStrategy", "type"});
  auto* rolling = api::object_at(spec, {"updateStrategy", "rollingUpdate"});
  if (type.empty()) return out.required(at);
  if (type == "OnDelete" || type == "Recreate") {
    if (rolling)
      out.invalid_shown(
          rolling_at,
          shown_as("apps.v1.RollingUpdateStatefulSetStrategy", api::find(spec, {"updateStrategy", "rollingUpdate"})),
          "only allowed for updateStrategy 'RollingUpdate'");
  } else if (type != "RollingUpdate") {
    out.invalid_shown(at, shown_as("apps.v1.StatefulSetUpdateStrategy", spec.if_contains("updateStrategy")),
                      "must be 'RollingUpdate', 'OnDelete', or 'Recreate'");
  } else if (rolling) {
    check_not_negative(out, rolling_at, *rolling, "partition");
    auto* unavailable = rolling->if_contains("maxUnavailable");
    if (!unavailable || unavailable->is_null()) return;
    check_count_or_percent(out, rolling_at / "maxUnavailable", unavailable);
    if (number_of(unavailable) == 0) out.invalid(rolling_at / "maxUnavailable", unavailable, "cannot be 0");
    check_at_most_all(out, rolling_at / "maxUnavailable", unavailable);
  }
}

/// The template with the volumes that the claims will be, and without names that the controller sets.
json::object complete_template(const json::object& spec) {
  json::object pod = object_or_empty(spec, {"template"});
  for (auto name : {"subdomain", "hostname"})
    api::erase_at(pod, {"spec", name});
  json::array volumes;
  std::set<std::string_view> claimed;
  for (const auto& claim : objects_in(api::array_at(spec, {"volumeClaimTemplates"}))) {
    auto name = api::string_at(claim, {"metadata", "name"});
    if (!claimed.insert(name).second) continue;
    volumes.push_back(json::object{{"name", name}, {"persistentVolumeClaim", json::object{{"claimName", name}}}});
  }
  if (volumes.empty()) return pod;
  for (const auto& volume : objects_in(api::array_at(pod, {"spec", "volumes"})))
    if (!claimed.contains(api::string_at(volume, {"name"}))) volumes.push_back(volume);
  api::set_at(pod, {"spec", "volumes"}, std::move(volumes));
  return pod;
}

/// What may stay as it is once the object is there.
void check_new_claims(report& out, const json::object& spec) {
  for (const auto& [at, claim] : objects_in(spec_at, spec, "volumeClaimTemplates"))
    check_claim_spec(out, at / "spec", spec_of(claim));
}

void check_stateful_set(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto policy = api::string_at(spec, {"podManagementPolicy"});
  if (policy.empty())
    out.required(spec_at / "podManagementPolicy");
  else if (policy != "OrderedReady" && policy != "Parallel")
    out.invalid(spec_at / "podManagementPolicy", policy, "must be 'OrderedReady' or 'Parallel'");
  check_stateful_update(out, spec);
  if (auto* retention = api::object_at(spec, {"persistentVolumeClaimRetentionPolicy"})) {
    auto at = spec_at / "persistentVolumeClaimRetentionPolicy";
    for (auto name : {"whenDeleted", "whenScaled"})
      check_supported(out, at / name, api::string_at(*retention, {name}), {"Retain", "Delete"});
  }
  if (!out.updates()) check_new_claims(out, spec);
  for (auto name : {"replicas", "minReadySeconds"})
    check_not_negative(out, spec_at, spec, name);
  if (auto* ordinals = api::object_at(spec, {"ordinals"}))
    check_not_negative(out, spec_at / "ordinals", *ordinals, "start");
  if (auto name = api::string_at(spec, {"serviceName"}); !out.updates() && !name.empty())
    out.invalid(spec_at / "serviceName", name, is_dns_label(name));
  check_controller_selector(out, spec, "statefulset");
  if (check_selected(out, spec_at, spec, {}) && !out.updates())
    check_template(out, spec_at / "template", complete_template(spec));
  check_kept_running(out, spec_at / "template", object_or_empty(spec, {"template"}), "StatefulSet");
}

void check_stateful_set_update(report& out, const json::object& body, const json::object& old) {
  // A template that was never valid may stay that way.
  api::field_errors errors;
  report before_update(errors);
  check_template(before_update, spec_at / "template", complete_template(spec_of(old)));
  if (errors.empty()) check_template(out, spec_at / "template", complete_template(spec_of(body)));
  auto rest = spec_of(body);
  auto& before = spec_of(old);
  for (auto name : {"replicas", "template", "updateStrategy", "minReadySeconds", "ordinals", "revisionHistoryLimit",
                    "persistentVolumeClaimRetentionPolicy"})
    take(rest, before, name);
  if (!schema::equal(schema::builtin_type("apps.v1.StatefulSetSpec"), rest, before))
    out.forbidden(spec_at, "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', "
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
  warn_template(out, c);
  constexpr field_path claims("spec.volumeClaimTemplates");
  for (const auto& [at, claim] : objects_in(claims, api::array_at(c.spec(), {"volumeClaimTemplates"})))
    if (auto* spec = api::object_at(claim, {"spec"})) about_claim(out, c.creates() ? at : at / "Spec", *spec);
  if (api::int_at(c.spec(), {"revisionHistoryLimit"}) < 0)
    say(out, spec_at / "revisionHistoryLimit",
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
