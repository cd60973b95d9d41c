#include "policies/apiserver/warnings/parts.hpp"
#include <array>
#include <fmt/format.h>
#include <optional>
#include <unordered_set>
#include <utility>

namespace troupe::policies::warnings {

namespace {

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

void about_placement(texts& out, const field_path& at, const json::object& spec) {
  const auto selector_at = at / "nodeSelector";
  for (auto& label : validation::object_or_empty(spec, {"nodeSelector"}))
    if (auto advice = label_advice(label.key()); !advice.empty()) say(out, selector_at.key(label.key()), advice);
  if (auto* rules = api::object_at(spec, {"affinity", "nodeAffinity"})) {
    for (const auto& [term_at, term] :
         objects_in(at / "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms",
                    api::array_at(*rules, {"requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms"})))
      about_node_term(out, term_at, term, term_values::taken);
    for (const auto& [one, rule] :
         objects_in(at / "affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution",
                    api::array_at(*rules, {"preferredDuringSchedulingIgnoredDuringExecution"}))) {
      auto* term = api::object_at(rule, {"preference"});
      if (term) about_node_term(out, one / "preference", *term, term_values::checked);
    }
  }
  for (const auto& [one, rule] : objects_in(at, spec, "topologySpreadConstraints")) {
    auto key = api::string_at(rule, {"topologyKey"});
    if (auto advice = label_advice(key); !advice.empty())
      say(out, one / "topologyKey", fmt::format("{} is {}", key, advice));
    if (validation::absent(rule, "labelSelector")) say(out, one / "labelSelector", no_selector);
  }
}

void about_pod_affinity(texts& out, const field_path& at, const json::object& affinity) {
  for (std::string_view kind : {"podAffinity", "podAntiAffinity"}) {
    auto* rules = api::object_at(affinity, {kind});
    if (!rules) continue;
    auto rules_at = at / kind;
    for (const auto& [one, term] : objects_in(rules_at, *rules, "requiredDuringSchedulingIgnoredDuringExecution"))
      if (validation::absent(term, "labelSelector")) say(out, one / "labelSelector", no_selector);
    for (const auto& [one, term] : objects_in(rules_at, *rules, "preferredDuringSchedulingIgnoredDuringExecution"))
      if (!api::find(term, {"podAffinityTerm", "labelSelector"}))
        say(out, one / "podAffinityTerm.labelSelector", no_selector);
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
void about_environment(texts& out, const field_path& container, const json::array& variables) {
  std::unordered_set<std::string_view> seen;
  for (const auto& [variable_at, variable] : objects_in(container / "env", &variables)) {
    auto name = api::string_at(variable, {"name"});
    if (seen.insert(name).second) continue;
    auto value = api::string_at(variable, {"value"});
    auto reference = fmt::format("$({})", name);
    if (!validation::absent(variable, "valueFrom") || value == reference || value.find(reference) == value.npos)
      say(out, variable_at,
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
    auto name = api::string_at(c, {"name"});
    if (auto key = fmt::format("{}{}", seccomp_container, name);
        annotations.contains(key) && !api::find(c, {"securityContext", "seccompProfile"}))
      say(out, at.key(key), use_seccomp);
    auto key = fmt::format("{}{}", armor_container, name);
    if (!annotations.contains(key) || api::find(c, {"securityContext", "appArmorProfile"})) return;
    auto profile = armor_profile(api::string_at(annotations, {key}));
    if (!pod_armor || !profile || !api::semantically_equal(*pod_armor, *profile)) say(out, at.key(key), use_armor);
  });
}

void about_containers(texts& out, const field_path& at, const json::object& spec) {
  for_each_container(at, spec, [&](const field_path& one, const json::object& c) {
    if (auto* resources = api::object_at(c, {"resources"}); resources && !resources->empty())
      for (std::string_view name : {"memory", "ephemeral-storage"})
        for (std::string_view list : {"limits", "requests"}) {
          auto resources_at = one / "resources";
          about_bytes(out, resources_at / list, api::object_at(*resources, {list}), name);
        }
    if (auto* variables = api::array_at(c, {"env"}); variables && variables->size() > 1)
      about_environment(out, one, *variables);
  });
}

void about_addresses(texts& out, const field_path& at, const json::object& spec) {
  for (const auto& [ip_at, ip] :
       strings_in(at / "dnsConfig.nameservers", api::array_at(spec, {"dnsConfig", "nameservers"})))
    about_ip(out, ip_at, ip);
  for (const auto& [one, alias] : objects_in(at, spec, "hostAliases"))
    about_ip(out, one / "ip", api::string_at(alias, {"ip"}));
}

} // namespace

void about_pod(texts& out, const field_path& pod_at, const json::object& pod) {
  auto* found = api::object_at(pod, {"spec"});
  if (!found) return;
  auto& spec = *found;
  auto at = pod_at / "spec";
  about_placement(out, at, spec);
  if (auto* annotations = api::object_at(pod, {"metadata", "annotations"}); annotations && !annotations->empty())
    about_annotations(out, pod_at / "metadata.annotations", *annotations, spec);
  if (auto* volumes = api::array_at(spec, {"volumes"})) about_volumes(out, at / "volumes", *volumes);
  about_doubles(out, at / "hostAliases", api::array_at(spec, {"hostAliases"}), "ip", "ip");
  auto* secrets = api::array_at(spec, {"imagePullSecrets"});
  auto secrets_at = at / "imagePullSecrets";
  about_doubles(out, secrets_at, secrets, "name", "name");
  for (const auto& [one, secret] : objects_in(secrets_at, secrets))
    if (api::string_at(secret, {"name"}).empty()) say(out, one / "name", "invalid empty name \"\"");
  for (std::string_view name : {"memory", "ephemeral-storage"})
    about_bytes(out, at / "overhead", api::object_at(spec, {"overhead"}), name);
  about_containers(out, at, spec);
  about_ports(out, at, spec);
  if (api::int_at(spec, {"terminationGracePeriodSeconds"}) < 0)
    say(out, at / "terminationGracePeriodSeconds",
        "must be >= 0; negative values are invalid and will be treated as 1");
  if (auto* affinity = api::object_at(spec, {"affinity"})) about_pod_affinity(out, at / "affinity", *affinity);
  about_addresses(out, at, spec);
}

} // namespace troupe::policies::warnings
