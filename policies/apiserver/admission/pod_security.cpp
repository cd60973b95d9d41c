#include "policies/apiserver/admission/plugins.hpp"
#include "policies/apiserver/pod_security/evaluate.hpp"
#include "policies/framework/events/causes.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::admission {

namespace {

namespace security = pod_security;

/// The part of a workload that pods are made from; null for objects without one.
const json::object* pod_template(const request& req) {
  auto& [group, resource] = req.resource;
  auto one_of = [&](std::initializer_list<std::string_view> types) {
    return std::find(types.begin(), types.end(), resource) != types.end();
  };
  if (group.empty() && resource == "podtemplates") return api::object_at(*req.object, {"template"});
  if ((group.empty() && resource == "replicationcontrollers") || (group == "batch" && resource == "jobs") ||
      (group == "apps" && one_of({"deployments", "replicasets", "statefulsets", "daemonsets"})))
    return api::object_at(*req.object, {"spec", "template"});
  if (group == "batch" && resource == "cronjobs")
    return api::object_at(*req.object, {"spec", "jobTemplate", "spec", "template"});
  return nullptr;
}

/// Subresources that do not change what a pod runs.
bool beside_the_pod(std::string_view subresource) {
  constexpr std::string_view names[] = {"exec", "attach",      "binding", "eviction",
                                        "log",  "portforward", "proxy",   "status"};
  return std::find(std::begin(names), std::end(names), subresource) != std::end(names);
}

/// Of all that an update of a pod may change, images alone count, and containers that are added.
bool runs_other_images(const json::object& now, const json::object& before) {
  for (auto list : {"containers", "initContainers", "ephemeralContainers"}) {
    auto *after = api::array_at(now, {"spec", list}), *old = api::array_at(before, {"spec", list});
    const std::size_t count = after ? after->size() : 0;
    if (count != (old ? old->size() : 0)) return true;
    for (std::size_t i = 0; i < count; ++i)
      if (api::string_at((*after)[i], {"image"}) != api::string_at((*old)[i], {"image"})) return true;
  }
  return false;
}

void annotate(const request& req, std::string_view name, std::string text) {
  if (req.notes) req.notes->annotations[fmt::format("pod-security.kubernetes.io/{}", name)] = std::move(text);
}

std::string text_of(const api::field_errors& errors) {
  std::vector<std::string> texts;
  for (auto& e : errors)
    texts.push_back(fmt::format("{}: {}", e.field, e.message()));
  return texts.size() == 1 ? texts[0] : fmt::format("[{}]", fmt::join(texts, ", "));
}

bool same_errors(const api::field_errors& a, const api::field_errors& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](auto& x, auto& y) { return x.field == y.field && x.value == y.value; });
}

/// Labels that say nothing must not look as if they protected something; those that were there before may stay.
outcome check_labels(const request& req) {
  auto errors_in = [](const json::object* space) {
    auto* labels = space ? api::object_at(*space, {"metadata", "labels"}) : nullptr;
    return labels ? security::read_labels(*labels).errors : api::field_errors{};
  };
  auto errors = errors_in(req.object);
  if (errors.empty() || (req.what == operation::update && same_errors(errors, errors_in(req.old)))) return {};
  return api::failure(api::invalid(req.kind.group, req.kind.kind, req.name, errors));
}

security::reading policy_of(const request& req, const api::object& space) {
  if (!req.profile || !req.profile->restricts(req.ns)) return security::read_labels(space.labels());
  json::object labels = space.labels();
  labels.emplace(security::enforce_label, "restricted"); // An existing label stays.
  return security::read_labels(labels);
}

/// `enforced`: it is a pod, not something that pods are made from.
outcome judge(const request& req, const api::object& space, const json::object& pod, bool enforced) {
  auto [asked, errors] = policy_of(req, space);
  if (asked.silent() && errors.empty()) {
    if (enforced) annotate(req, "enforce-policy", security::text_of(asked.enforce));
    return {};
  }
  security::subject subject{object_or_empty(pod, {"metadata"}), validation::spec_of(pod)};
  std::vector<std::pair<security::standard, std::string>> judged; // most namespaces ask for one thing only
  auto violations = [&](std::string_view verb, const security::standard& by) {
    auto known = std::find_if(judged.begin(), judged.end(), [&](auto& j) { return j.first == by; });
    if (known == judged.end()) known = judged.insert(known, {by, details_of(security::evaluate(by, subject))});
    return known->second.empty()
               ? std::string()
               : fmt::format("{} {} \"{}\": {}", verb, causes::pod_security.text, security::text_of(by), known->second);
  };
  if (!errors.empty()) annotate(req, "error", "Failed to parse policy: " + text_of(errors));
  if (auto text = violations("would violate", asked.audit); !text.empty())
    annotate(req, "audit-violations", std::move(text));
  if (enforced) {
    annotate(req, "enforce-policy", security::text_of(asked.enforce));
    if (auto text = violations("violates", asked.enforce); !text.empty()) return refuse(req, text);
  }
  if (!req.notes) return {};
  if (auto text = violations("would violate", asked.warn); !text.empty())
    req.notes->warnings.push_back(std::move(text));
  return {};
}

} // namespace

outcome check_pod_security(const request& req, const lookup& view) {
  if (!req.object || (req.what != operation::create && req.what != operation::update)) return {};
  const bool core = req.resource.group.empty();
  if (core && req.resource.resource == "namespaces") return req.subresource.empty() ? check_labels(req) : outcome{};
  const bool pod = core && req.resource.resource == "pods";
  if (pod ? beside_the_pod(req.subresource) : !req.subresource.empty()) return {};
  if (pod && req.what == operation::update && req.old && !runs_other_images(*req.object, *req.old)) return {};
  auto* subject = pod ? req.object : pod_template(req);
  if (!subject) return {};
  auto space = view.find(types::namespaces, {"", req.ns});
  if (!space) return api::failure(api::internal_error(fmt::format("failed to lookup namespace \"{}\"", req.ns)));
  return judge(req, *space, *subject, pod);
}

} // namespace troupe::policies::admission
