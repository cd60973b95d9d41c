#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/warnings/warnings.hpp"
#include <array>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <set>
#include <unordered_set>
#include <utility>
#include <vector>

namespace troupe::policies::warnings {

namespace {

struct declared_port {
  std::string at;
  std::string_view name, protocol, host_ip;
  std::int64_t number = 0, host_number = 0;

  [[nodiscard]] std::string go_text() const {
    return fmt::format("{{Name:{} HostPort:{} ContainerPort:{} Protocol:{} HostIP:{}}}", name, host_number, number,
                       protocol, host_ip);
  }
};

/// What is wrong with a port that another container, or the same one, has declared as well.
std::string_view overlap(const declared_port& a, const declared_port& b) {
  if (a.host_ip == b.host_ip && a.host_number == b.host_number) return "duplicate port definition";
  if (a.host_number == 0 || b.host_number == 0) return "overlapping port definition";
  if (a.host_number == b.host_number && a.host_ip.empty() != b.host_ip.empty())
    return "dangerously ambiguous port definition";
  return {};
}

} // namespace

void about_ports(texts& out, const field_path& spec_at, const json::object& spec) {
  std::vector<declared_port> all;
  for_each_container(spec_at, spec, [&](const field_path& container, const json::object& c) {
    for (const auto& [p_at, p] : objects_in(container, c, "ports"))
      all.push_back({p_at.text(), api::string_at(p, {"name"}), api::string_at(p, {"protocol"}),
                     api::string_at(p, {"hostIP"}), api::int_at(p, {"containerPort"}), api::int_at(p, {"hostPort"})});
  });
  // A response has room for few warnings, so a port is compared only with the first ports of the same number.
  constexpr std::size_t compared_max = 16;
  std::map<std::pair<std::int64_t, std::string_view>, std::vector<const declared_port*>> by_number;
  for (auto& p : all) {
    if (!p.host_ip.empty() && p.host_number == 0)
      out.push_back(fmt::format("{}: hostIP set without hostPort: {}", p.at, p.go_text()));
    auto& earlier = by_number[{p.number, p.protocol}];
    for (auto* other : earlier)
      if (auto what = overlap(p, *other); !what.empty())
        out.push_back(fmt::format("{}: {} with {}", p.at, what, other->at));
    if (earlier.size() < compared_max) earlier.push_back(&p);
  }
  std::map<std::string_view, std::string_view> first_with_name;
  for (auto& p : all)
    if (auto [first, fresh] = first_with_name.emplace(p.name, p.at); !fresh && !p.name.empty())
      out.push_back(fmt::format("{0}: duplicate port name \"{1}\" with {2}, services and probes that select ports by "
                                "name will use {2}",
                                p.at, p.name, first->second));
}

namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 9> old_sources{{
    {"photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"},
    {"gitRepo", "deprecated in v1.11, and disabled by default in v1.33+"},
    {"scaleIO", "deprecated in v1.16, non-functional in v1.22+"},
    {"flocker", "deprecated in v1.22, non-functional in v1.25+"},
    {"storageos", "deprecated in v1.22, non-functional in v1.25+"},
    {"quobyte", "deprecated in v1.22, non-functional in v1.25+"},
    {"glusterfs", "deprecated in v1.25, non-functional in v1.26+"},
    {"cephfs", "deprecated in v1.28, non-functional in v1.31+"},
    {"rbd", "deprecated in v1.28, non-functional in v1.31+"},
}};

/// A file of a volume, and what puts it there.
struct volume_file {
  std::string_view path, kind;
  std::optional<std::string_view> name;

  [[nodiscard]] std::string text() const {
    if (kind.empty()) return fmt::format("\"{}\"", path);
    return name ? fmt::format(R"("{}" ({} "{}"))", path, kind, *name) : fmt::format("\"{}\" ({})", path, kind);
  }
};
using volume_files = std::vector<volume_file>;

void add_items(volume_files& out, const auto& items, std::string_view kind = {},
               std::optional<std::string_view> name = {}) {
  for (const auto& item : items)
    out.push_back({*item.path(), kind, name});
}

void add_projection(volume_files& out, const corev1::volume_projection_field& source) {
  if (const auto map = source.config_map()) return add_items(out, map.items(), "ConfigMap", *map.name());
  if (const auto secret = source.secret()) return add_items(out, secret.items(), "Secret", *secret.name());
  if (const auto downward = source.downward_api()) return add_items(out, downward.items(), "DownwardAPI");
  if (const auto token = source.service_account_token())
    return out.push_back({*token.path(), "ServiceAccountToken", {}});
  if (const auto bundle = source.cluster_trust_bundle())
    return out.push_back(
        {*bundle.path(), "ClusterTrustBundle", bundle.name().raw() ? *bundle.name() : *bundle.signer_name()});
  const auto certificate = source.pod_certificate();
  for (auto [path, kind] : {std::pair{*certificate.certificate_chain_path(), "PodCertificate chain"},
                            {*certificate.key_path(), "PodCertificate key"},
                            {*certificate.credential_bundle_path(), "PodCertificate credential bundle"}})
    if (!path.empty()) out.push_back({path, kind, {}});
}

using file_positions = std::multimap<std::string_view, std::size_t>;

/// The positions of the files that are at `path`, above it or below it.
std::set<std::size_t> overlapping(const file_positions& files, std::string_view path) {
  std::set<std::size_t> out;
  for (std::size_t end = 1; end <= path.size(); ++end)
    if (end == path.size() || path[end] == '/')
      for (auto [at, last] = files.equal_range(path.substr(0, end)); at != last; ++at)
        out.insert(at->second);
  const auto directory = std::string(path) + '/';
  for (auto at = files.lower_bound(directory); at != files.end() && at->first.starts_with(directory); ++at)
    out.insert(at->second);
  return out;
}

void compare(texts& out, volume_files files, std::string_view volume, std::string_view what) {
  // A response has room for fewer warnings than this, and no file has a longer path.
  constexpr std::size_t warnings_max = 128, path_bytes_max = 4096;
  file_positions earlier;
  for (std::size_t i = 0; i < files.size(); ++i) {
    auto& path = files[i].path;
    while (path.ends_with('/'))
      path.remove_suffix(1);
    if (path.empty() || path.size() > path_bytes_max) continue;
    for (auto k : overlapping(earlier, path)) {
      if (out.size() >= warnings_max) return;
      out.push_back(fmt::format("volume \"{}\" ({}): overlapping paths: {} with {}", volume, what, files[i].text(),
                                files[k].text()));
    }
    earlier.emplace(path, i);
  }
}

} // namespace

void about_volume_paths(texts& out, const json::object& document) {
  const corev1::volume_field volume(document);
  const auto name = *volume.name();
  volume_files files;
  std::string what;
  if (const auto map = volume.config_map()) {
    add_items(files, map.items());
    what = fmt::format("ConfigMap \"{}\"", *map.name());
  } else if (const auto secret = volume.secret()) {
    add_items(files, secret.items());
    what = fmt::format("Secret \"{}\"", *secret.secret_name());
  } else if (const auto downward = volume.downward_api()) {
    add_items(files, downward.items());
    what = "DownwardAPI";
  } else {
    for (const auto& source : volume.projected().sources()) {
      if (source.document().empty())
        out.push_back(fmt::format("volume \"{}\" (Projected) has no sources provided", name));
      add_projection(files, source);
    }
    what = "Projected";
  }
  if (files.size() > 1) compare(out, std::move(files), name, what);
}

void about_volumes(texts& out, const field_path& at, const json::array& volumes) {
  for (const auto& [one, volume] : objects_in(at, &volumes)) {
    for (auto& [name, text] : old_sources)
      if (!validation::absent(volume, name)) say(out, one / (name == "storageos" ? "storageOS" : name), text);
    if (const auto claim = corev1::volume_field(one, volume).ephemeral().volume_claim_template().spec())
      about_claim(out, claim, claim.document());
  }
  for (const auto& volume : objects_in(&volumes))
    about_volume_paths(out, volume);
}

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
