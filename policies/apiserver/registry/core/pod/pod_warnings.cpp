#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/warnings/parts.hpp"
#include <array>
#include <fmt/format.h>
#include <optional>
#include <unordered_set>
#include <utility>

namespace troupe::policies::warnings {

namespace {

using validation::field_cast, validation::list_field;

constexpr std::string_view no_selector = "a null labelSelector results in matching no pod";
constexpr std::string_view seccomp_pod = "seccomp.security.alpha.kubernetes.io/pod",
                           seccomp_container = "container.seccomp.security.alpha.kubernetes.io/",
                           armor_container = "container.apparmor.security.beta.kubernetes.io/";

constexpr std::array<std::pair<std::string_view, std::string_view>, 3> old_annotations{{
    {"scheduler.alpha.kubernetes.io/critical-pod",
     R"(non-functional in v1.16+; use the "priorityClassName" field instead)"},
    {"security.alpha.kubernetes.io/sysctls", R"(non-functional in v1.11+; use the "sysctls" field instead)"},
    {"security.alpha.kubernetes.io/unsafe-sysctls", R"(non-functional in v1.11+; use the "sysctls" field instead)"},
}};

void about_placement(texts& out, const corev1::pod_spec_field& spec) {
  const auto selector = spec.node_selector();
  for (auto& label : selector.document())
    if (auto advice = label_advice(label.key()); !advice.empty()) say(out, selector.key(label.key()), advice);
  if (const auto rules = spec.affinity().node_affinity()) {
    for (const auto& term : rules.required_during_scheduling_ignored_during_execution().node_selector_terms())
      about_node_term(out, term, term.document(), term_values::taken);
    for (const auto& rule : rules.preferred_during_scheduling_ignored_during_execution()) {
      const auto term = rule.preference();
      if (term) about_node_term(out, term, term.document(), term_values::checked);
    }
  }
  for (const auto& rule : spec.topology_spread_constraints()) {
    const auto key = rule.topology_key();
    if (auto advice = label_advice(*key); !advice.empty()) say(out, key, fmt::format("{} is {}", *key, advice));
    if (!rule.label_selector().is_set()) say(out, rule.label_selector(), no_selector);
  }
}

void about_pod_affinity(texts& out, const corev1::affinity_field& affinity) {
  for (const auto& rules :
       {affinity.pod_affinity(), field_cast<corev1::pod_affinity_field>(affinity.pod_anti_affinity())}) {
    if (!rules) continue;
    for (const auto& term : rules.required_during_scheduling_ignored_during_execution())
      if (!term.label_selector().is_set()) say(out, term.label_selector(), no_selector);
    for (const auto& term : rules.preferred_during_scheduling_ignored_during_execution())
      if (!term.pod_affinity_term().label_selector().raw())
        say(out, term.pod_affinity_term().label_selector(), no_selector);
  }
}

void about_doubles(texts& out, const field_path& at, const json::array* list, std::string_view name,
                   std::string_view what) {
  std::unordered_set<std::string_view> seen;
  for (const auto& [one, entry] : objects_in(at, list)) {
    auto value = api::string_at(entry, {name});
    if (!seen.insert(value).second) say(out, one / name, fmt::format("duplicate {} \"{}\"", what, value));
  }
}

/// A variable that comes twice hides the earlier one, unless it is made from it.
void about_environment(texts& out, const list_field<corev1::env_var_field>& variables) {
  std::unordered_set<std::string_view> seen;
  for (const auto& variable : variables) {
    auto name = *variable.name();
    if (seen.insert(name).second) continue;
    auto value = *variable.value();
    auto reference = fmt::format("$({})", name);
    if (variable.value_from().is_set() || value == reference || value.find(reference) == value.npos)
      say(out, variable,
          fmt::format("hides previous definition of \"{}\", which may be dropped when using apply", name));
  }
}

/// The profile that an AppArmor annotation stands for; nothing if it stands for none.
std::optional<json::object> armor_profile(std::string_view annotation) {
  constexpr std::string_view local = "localhost/";
  if (annotation == "unconfined") return json::object{{"type", "Unconfined"}};
  if (annotation == "runtime/default") return json::object{{"type", "RuntimeDefault"}};
  if (!annotation.starts_with(local) || annotation == local) return std::nullopt;
  return json::object{{"type", "Localhost"}, {"localhostProfile", annotation.substr(local.size())}};
}

void about_annotations(texts& out, const field_path& at, const json::object& annotations, const json::object& spec) {
  for (auto& [name, advice] : old_annotations)
    if (annotations.contains(name)) say(out, at.key(name), advice);
  constexpr std::string_view use_seccomp = R"(non-functional in v1.27+; use the "seccompProfile" field instead)",
                             use_armor = R"(deprecated since v1.30; use the "appArmorProfile" field instead)";
  if (annotations.contains(seccomp_pod) && !api::find(spec, {"securityContext", "seccompProfile"}))
    say(out, at.key(seccomp_pod), use_seccomp);
  auto* pod_armor = api::find(spec, {"securityContext", "appArmorProfile"});
  for_each_container(at, spec, [&](const field_path&, const json::object& c) {
    auto name = *corev1::container_field(c).name();
    if (auto key = fmt::format("{}{}", seccomp_container, name);
        annotations.contains(key) && !api::find(c, {"securityContext", "seccompProfile"}))
      say(out, at.key(key), use_seccomp);
    auto key = fmt::format("{}{}", armor_container, name);
    if (!annotations.contains(key) || api::find(c, {"securityContext", "appArmorProfile"})) return;
    auto profile = armor_profile(api::string_at(annotations, {key}));
    if (!pod_armor || !profile || !api::semantically_equal(*pod_armor, *profile)) say(out, at.key(key), use_armor);
  });
}

void about_containers(texts& out, const corev1::pod_spec_field& spec) {
  for (const auto& list : validation::container_lists(spec))
    for (const auto& container : list) {
      const auto resources = container.resources();
      for (std::string_view name : {"memory", "ephemeral-storage"})
        for (const auto& amounts : {resources.limits(), resources.requests()})
          about_bytes(out, amounts, amounts.if_object(), name);
      if (container.env().size() > 1) about_environment(out, container.env());
    }
}

void about_addresses(texts& out, const corev1::pod_spec_field& spec) {
  for (const auto& ip : spec.dns_config().nameservers())
    about_ip(out, ip, *ip);
  for (const auto& alias : spec.host_aliases())
    about_ip(out, alias.ip(), *alias.ip());
}

} // namespace

void about_pod(texts& out, const field_path& pod_at, const json::object& document) {
  const corev1::pod_template_spec_field pod(pod_at, document);
  const auto spec = pod.spec();
  if (!spec) return;
  about_placement(out, spec);
  if (const auto annotations = pod.metadata().annotations(); !annotations.document().empty())
    about_annotations(out, annotations, annotations.document(), spec.document());
  if (const auto volumes = spec.volumes(); !volumes.empty()) about_volumes(out, volumes, *volumes.if_array());
  about_doubles(out, spec.host_aliases(), spec.host_aliases().if_array(), "ip", "ip");
  const auto secrets = spec.image_pull_secrets();
  about_doubles(out, secrets, secrets.if_array(), "name", "name");
  for (const auto& secret : secrets)
    if (secret.name().empty()) say(out, secret.name(), "invalid empty name \"\"");
  for (std::string_view name : {"memory", "ephemeral-storage"})
    about_bytes(out, spec.overhead(), spec.overhead().if_object(), name);
  about_containers(out, spec);
  about_ports(out, spec, spec.document());
  if (*spec.termination_grace_period_seconds() < 0)
    say(out, spec.termination_grace_period_seconds(),
        "must be >= 0; negative values are invalid and will be treated as 1");
  if (const auto affinity = spec.affinity()) about_pod_affinity(out, affinity);
  about_addresses(out, spec);
}

} // namespace troupe::policies::warnings
