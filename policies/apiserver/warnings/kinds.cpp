#include "policies/apiserver/warnings/kinds.hpp"
#include "policies/api/quantity.hpp"
#include "policies/apiserver/warnings/parts.hpp"
#include <algorithm>
#include <fmt/format.h>

/// What Kubernetes says of each kind.
namespace troupe::policies::warnings {

namespace {

constexpr field_path spec_at("spec"), template_at("spec.template"), annotations_at("metadata.annotations");
constexpr std::string_view pods_of = "Pod names and hostnames";

void template_of(texts& out, const change& c, const field_path& at = template_at) {
  if (auto* pod = c.respecified() ? api::object_at(c.spec(), {"template"}) : nullptr) about_pod(out, at, *pod);
}

} // namespace

void of::pod(texts& out, const change& c) {
  if (!c.creates()) return;
  about_name(out, c.body, "the Pod's hostname");
  about_pod(out, top, c.body);
}

void of::pod_template(texts& out, const change& c) {
  constexpr field_path at("template");
  auto* pod = c.respecified() ? api::object_at(c.body, {"template"}) : nullptr;
  if (pod) about_pod(out, at, *pod);
}

void of::daemon_set(texts& out, const change& c) { template_of(out, c); }

void of::replicated(texts& out, const change& c) {
  if (c.creates()) about_name(out, c.body, pods_of);
  template_of(out, c);
}

void of::stateful_set(texts& out, const change& c) {
  template_of(out, c);
  constexpr field_path claims("spec.volumeClaimTemplates");
  for_each(api::array_at(c.spec(), {"volumeClaimTemplates"}), [&](std::size_t i, const json::object& claim) {
    auto at = claims[i];
    if (auto* spec = api::object_at(claim, {"spec"})) about_claim(out, c.creates() ? at : at / "Spec", *spec);
  });
  if (api::int_at(c.spec(), {"revisionHistoryLimit"}) < 0)
    say(out, spec_at / "revisionHistoryLimit",
        "a negative value retains all historical revisions; a value >= 0 is recommended");
}

namespace {

void job_spec(texts& out, const field_path& at, const json::object& spec) {
  constexpr std::int64_t completions_max = 100'000, parallelism_max = 10'000;
  if (api::string_at(spec, {"completionMode"}) == "Indexed" && api::int_at(spec, {"completions"}) > completions_max &&
      api::int_at(spec, {"parallelism"}) > parallelism_max)
    say(out, at,
        "In Indexed Jobs with a number of completions higher than 10^5 and a parallelism higher than 10^4, Kubernetes "
        "might not be able to track completedIndexes when a big number of indexes fail");
  if (auto* pod = api::object_at(spec, {"template"})) about_pod(out, at / "template", *pod);
}

} // namespace

void of::job(texts& out, const change& c) {
  if (c.creates()) about_name(out, c.body, pods_of);
  if (c.respecified()) job_spec(out, spec_at, c.spec());
}

void of::cron_job(texts& out, const change& c) {
  constexpr field_path at("spec.jobTemplate.spec");
  if (c.creates()) about_name(out, c.body, pods_of);
  auto* spec = c.respecified() ? api::object_at(c.spec(), {"jobTemplate", "spec"}) : nullptr;
  if (spec) job_spec(out, at, *spec);
  if (!c.creates() && api::string_at(c.spec(), {"schedule"}).find("TZ") != std::string_view::npos)
    out.emplace_back("cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see "
                     "https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details");
}

void of::claim(texts& out, const change& c) {
  constexpr std::string_view old_class = "volume.beta.kubernetes.io/storage-class";
  if (c.annotated(old_class))
    say(out, annotations_at.key(old_class), R"(deprecated since v1.8; use "storageClassName" attribute instead)");
  about_claim(out, spec_at, c.spec());
}

void of::volume(texts& out, const change& c) {
  for (auto [key, text] :
       {std::pair{"volume.beta.kubernetes.io/storage-class",
                  R"(deprecated since v1.8; use "storageClassName" attribute instead)"},
        {"volume.beta.kubernetes.io/mount-options", R"(deprecated since v1.31; use "mountOptions" attribute instead)"}})
    if (c.annotated(key)) say(out, annotations_at.key(key), text);
  if (api::string_at(c.spec(), {"persistentVolumeReclaimPolicy"}) == "Recycle")
    say(out, spec_at / "persistentVolumeReclaimPolicy",
        "The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.");
  constexpr field_path terms("spec.nodeAffinity.required.nodeSelectorTerms");
  for_each(api::array_at(c.spec(), {"nodeAffinity", "required", "nodeSelectorTerms"}),
           [&](std::size_t i, const json::object& term) { about_node_term(out, terms[i], term, term_values::taken); });
  for (auto [name, text] : {std::pair{"cephfs", "deprecated in v1.28, non-functional in v1.31+"},
                            {"photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"},
                            {"scaleIO", "deprecated in v1.16, non-functional in v1.22+"},
                            {"storageos", "deprecated in v1.22, non-functional in v1.25+"},
                            {"glusterfs", "deprecated in v1.25, non-functional in v1.26+"},
                            {"rbd", "deprecated in v1.28, non-functional in v1.31+"}})
    if (!validation::absent(c.spec(), name))
      say(out, spec_at / (name == std::string_view("storageos") ? "storageOS" : name), text);
}

void of::node(texts& out, const change& c) {
  if (!validation::absent(c.spec(), "configSource")) out.emplace_back("spec.configSource: the feature is removed");
  if (!api::string_at(c.spec(), {"externalID"}).empty())
    out.emplace_back("spec.externalID: this field is deprecated, and is unused by Kubernetes");
  constexpr field_path ranges("spec.podCIDRs");
  for_each_string(api::array_at(c.spec(), {"podCIDRs"}),
                  [&](std::size_t i, std::string_view cidr) { about_cidr(out, ranges[i], cidr); });
}

void of::runtime_class(texts& out, const change& c) {
  if (auto* labels = api::object_at(c.body, {"scheduling", "nodeSelector"}))
    for (auto& m : *labels)
      if (auto advice = label_advice(m.key()); !advice.empty())
        out.push_back(fmt::format("scheduling.nodeSelector: {}", advice));
}

void of::storage_class(texts& out, const change& c) {
  constexpr field_path all("allowedTopologies");
  for_each(api::array_at(c.body, {"allowedTopologies"}), [&](std::size_t i, const json::object& term) {
    auto one = all[i];
    auto expressions = one / "matchLabelExpressions";
    for_each(api::array_at(term, {"matchLabelExpressions"}), [&](std::size_t k, const json::object& e) {
      auto at = expressions[k];
      if (auto advice = label_advice(api::string_at(e, {"key"})); !advice.empty()) say(out, at / "key", advice);
    });
  });
}

void of::storage_capacity(texts& out, const change& c) {
  constexpr field_path at("nodeTopology");
  auto* selector = api::object_at(c.body, {"nodeTopology"});
  if (!selector) return;
  about_node_term(out, at, *selector, term_values::taken);
  if (auto* labels = api::object_at(*selector, {"matchLabels"}))
    for (auto& m : *labels)
      if (auto advice = label_advice(m.key()); !advice.empty())
        out.push_back(fmt::format("nodeTopology.matchLabels.{}: {}", std::string_view(m.key()), advice));
}

void of::resource_quota(texts& out, const change& c) {
  auto* hard = c.creates() ? api::object_at(c.spec(), {"hard"}) : nullptr;
  if (!hard) return;
  for (std::string_view name : {"cpu", "memory", "storage", "ephemeral-storage"}) {
    auto requests = fmt::format("requests.{}", name), limits = fmt::format("limits.{}", name);
    if (!hard->contains(requests) && (name == "cpu" || name == "memory")) requests = name;
    auto request = api::quantity::parse(api::string_at(*hard, {requests})),
         limit = api::quantity::parse(api::string_at(*hard, {limits}));
    if (request && limit && *request > *limit)
      out.push_back(fmt::format("ResourceQuota {} ({}) should be less than {} ({})", requests, request->text(), limits,
                                limit->text()));
  }
}

void of::service_account(texts& out, const change& c) {
  constexpr std::string_view key = "kubernetes.io/enforce-mountable-secrets";
  auto* before = c.old ? api::object_at(*c.old, {"metadata", "annotations"}) : nullptr;
  if (c.annotated(key) && !(before && before->contains(key)))
    say(out, annotations_at.key(key),
        "deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets");
}

void of::ingress(texts& out, const change& c) {
  constexpr std::string_view key = "kubernetes.io/ingress.class";
  if (c.creates() && c.annotated(key) && validation::absent(c.spec(), "ingressClassName"))
    out.push_back(fmt::format("annotation \"{}\" is deprecated, please use 'spec.ingressClassName' instead", key));
}

void of::service(texts& out, const change& c) { about_service(out, c.body); }
void of::endpoints(texts& out, const change& c) { about_endpoints(out, c.body); }
void of::endpoint_slice(texts& out, const change& c) { about_slice(out, c.body, c.creates()); }
void of::network_policy(texts& out, const change& c) { about_network_policy(out, c.body); }

texts on_create(rule kind, const json::object& body) {
  texts out;
  if (kind) kind(out, {body, nullptr});
  return out;
}

texts on_update(rule kind, const json::object& body, const json::object& old) {
  texts out;
  if (kind) kind(out, {body, &old});
  return out;
}

std::string_view on_use(const api::group_version_kind& kind) noexcept {
  if (kind.group.empty() && kind.kind == "Endpoints")
    return "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice";
  if (kind.group.empty() && kind.kind == "ComponentStatus") return "v1 ComponentStatus is deprecated in v1.19+";
  return {};
}

} // namespace troupe::policies::warnings
