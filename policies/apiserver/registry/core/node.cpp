#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_node(json::object& body) {
  if (auto* spec = object_in(body, "spec")) {
    auto single = std::string(api::string_at(*spec, {"podCIDR"}));
    const std::string first(corev1::node_spec(*spec).pod_cidrs()[0]);
    if (single.empty() && !first.empty())
      (*spec)["podCIDR"] = first;
    else if (!single.empty() && single != first)
      (*spec)["podCIDRs"] = json::array{single};
  }
  if (auto* status = object_in(body, "status")) {
    normalize_quantities(*status, "capacity");
    normalize_quantities(*status, "allocatable");
    if (absent(*status, "allocatable") && !absent(*status, "capacity"))
      (*status)["allocatable"] = json::value((*status)["capacity"]);
  }
}

/// Where Kubernetes reports taints, although they are in the spec.
constexpr field_path taints_at("metadata.taints");

void check_taints(report& out, const json::array* taints) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const auto& [at, taint] : objects_in(taints_at, taints)) {
    auto key = api::string_at(taint, {"key"}), value = api::string_at(taint, {"value"}),
         effect = api::string_at(taint, {"effect"});
    out.invalid(at / "key", key, is_qualified_name(key));
    if (auto wrong = is_label_value(value); !wrong.empty()) out.invalid(at / "value", value, text::join(wrong, ";"));
    check_taint_effect(out, at / "effect", effect);
    if (!seen.emplace(key, effect).second)
      out.duplicate_shown(at, json::serialize(taint) + ": taints must be unique by key and effect pair");
  }
}

void check_amounts(report& out, const json::object& body) {
  for (auto list : {"capacity", "allocatable"}) {
    auto at = status_at / list;
    for (auto& amount : object_or_empty(body, {"status", list}))
      check_resource_amount(out, at.key(amount.key()), amount.key(), amount.value());
  }
}

void check_ranges(report& out, const json::object& body) {
  auto at = spec_at / "podCIDRs";
  auto* ranges = api::array_at(body, {"spec", "podCIDRs"});
  std::size_t v4 = 0, v6 = 0;
  for (const auto& [text_at, text] : strings_in(at, ranges)) {
    out.invalid_if_new(text_at, text, is_cidr(text));
    if (auto range = parse_cidr(text)) ++(range->base.v6 ? v6 : v4);
  }
  if (v4 > 1 || v6 > 1)
    out.invalid_shown(at, shown(api::find(body, {"spec", "podCIDRs"})),
                      "may specify no more than one CIDR for each IP family");
}

/// Words in upper camel case, then any, parted by slashes.
bool is_feature_name(std::string_view name) {
  if (name.empty() || !text::is_upper(name.front())) return false;
  for (std::size_t i = 1; i < name.size(); ++i) {
    bool good = text::is_letter(name[i]) || (name[i - 1] != '/' && (text::is_digit(name[i]) || name[i] == '/'));
    if (!good) return false;
  }
  return name.back() != '/';
}

void check_features(report& out, const json::object& body) {
  constexpr std::size_t bytes_max = 253;
  std::string_view last;
  for (const auto& [name_at, name] :
       strings_in(status_at / "declaredFeatures", api::array_at(body, {"status", "declaredFeatures"}))) {
    if (name.size() > bytes_max)
      out.invalid(name_at, name,
                  fmt::format("invalid feature name {}: must be no more than {} characters", shown(name), bytes_max));
    else if (!is_feature_name(name))
      out.invalid(
          name_at, name,
          fmt::format("invalid feature name {}: must start with an UpperCamelCase segment, with subsequent segments "
                      "separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric "
                      "characters and slashes",
                      shown(name)));
    if (name_at.index() > 0 && name == last) out.duplicate(name_at, name);
    if (name_at.index() > 0 && name < last) out.invalid(name_at, name, "list must be sorted alphabetically");
    last = name;
  }
}

void check_preemption_policy(report& out, corev1::node node) {
  constexpr std::size_t owners_max = 20;
  constexpr field_path list("spec.podPreemptionPolicy.disableResizePreemption");
  const auto owners = node.spec().pod_preemption_policy().disable_resize_preemption();
  if (owners.size() > owners_max) return out.too_many(list, owners.size(), owners_max);
  std::set<std::string_view> seen;
  for (const auto& [at, owner] : strings_in(list, &owners.document()))
    seen.insert(owner).second ? out.invalid(at, owner, is_qualified_name(owner)) : out.duplicate(at, owner);
}

/// Earlier releases stored invalid values, which must not block a cordon. Only changed ones are validated.
void check_reported_values(report& out, const json::object& body) {
  const auto is_new = [&](std::string_view name) {
    return !out.updates() || !same_at(body, *out.before(), {"status", name});
  };
  if (is_new("declaredFeatures")) check_features(out, body);
  if (is_new("capacity") || is_new("allocatable")) check_amounts(out, body);
}

void check_node(report& out, const json::object& body) {
  check_preemption_policy(out, body);
  check_reported_values(out, body);
  check_taints(out, api::array_at(body, {"spec", "taints"}));
  check_ranges(out, body);
}

void check_node_update(report& out, const json::object& body, const json::object& old) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const auto& [at, address] : objects_in(status_at / "addresses", api::array_at(body, {"status", "addresses"})))
    if (!seen.emplace(api::string_at(address, {"type"}), api::string_at(address, {"address"})).second)
      out.duplicate_shown(at, json::serialize(address));
  // Unlike Kubernetes, Troupe lets a second family be added, so that a Node survives the change to dual-stack.
  const auto before = corev1::node(old).spec().pod_cidrs(), now = corev1::node(body).spec().pod_cidrs();
  const bool adds_family = before.size() == 1 && now.size() == 2 && now[0] == before[0] &&
                           text::family_of(now[1]) != text::family_of(now[0]);
  if (!before.empty() && !adds_family && !same_at(body, old, {"spec", "podCIDRs"}))
    out.forbidden(spec_at / "podCIDRs", "node updates may not change podCIDR except from \"\" to valid");
  auto provider = api::string_at(old, {"spec", "providerID"});
  if (!provider.empty() && provider != api::string_at(body, {"spec", "providerID"}))
    out.forbidden(spec_at / "providerID", "node updates may not change providerID except from \"\" to valid");
  if (api::string_at(body, {"spec", "externalID"}) != api::string_at(old, {"spec", "externalID"}))
    out.forbidden(spec_at / "externalID", "may not be updated");
}

void check_node_status(report& out, const json::object& body, const json::object& old) {
  check_node_update(out, body, old);
  check_reported_values(out, body);
}

void warn_node(texts& out, const change& c) {
  if (!absent(c.spec(), "configSource")) out.emplace_back("spec.configSource: the feature is removed");
  if (!api::string_at(c.spec(), {"externalID"}).empty())
    out.emplace_back("spec.externalID: this field is deprecated, and is unused by Kubernetes");
  constexpr field_path ranges("spec.podCIDRs");
  for (const auto& [at, cidr] : strings_in(ranges, api::array_at(c.spec(), {"podCIDRs"})))
    about_cidr(out, at, cidr);
}

json::value node_status(const row& r) {
  auto* ready = condition(r.body, "Ready");
  std::string out = !ready ? "Unknown" : string_at(*ready, {"status"}) == "True" ? "Ready" : "NotReady";
  if (api::bool_at(r.body, {"spec", "unschedulable"})) out += ",SchedulingDisabled";
  return json::value(out);
}

json::value node_roles(const row& r) {
  constexpr std::string_view prefix = "node-role.kubernetes.io/";
  std::set<std::string_view> roles;
  for (const auto [key, value] : corev1::node(r.body).labels())
    if (key.starts_with(prefix))
      roles.insert(key.substr(prefix.size()));
    else if (key == "kubernetes.io/role")
      roles.insert(value);
  roles.erase("");
  return json::value(roles.empty() ? "<none>" : text::join(roles, ","));
}

json::value node_address(const row& r, std::string_view type) {
  for (const auto address : corev1::node(r.body).status().addresses())
    if (address.type() == type) return json::value(address.address());
  return "<none>";
}

json::value kernel_version(const row& r) {
  const auto info = corev1::node(r.body).status().node_info();
  const auto version = non_empty_or(info.kernel_version(), "<unknown>"), machine = info.architecture();
  return json::value(machine.empty() ? std::string(version) : fmt::format("{} ({})", version, machine));
}

constexpr column node_columns[] = {
    name_column,
    {"Status", "string", "", 0, "Whether the node is ready and schedulable.", node_status},
    {"Roles", "string", "", 0, "Roles of the node.", node_roles},
    age_column,
    {"Version", "string", "", 0, "Version of the kubelet.",
     cell([](corev1::node node) { return node.status().node_info().kubelet_version(); })},
    {"Internal-IP", "string", "", 1, "Address inside the cluster.",
     [](const row& r) { return node_address(r, "InternalIP"); }},
    {"External-IP", "string", "", 1, "Address for clients outside the cluster.",
     [](const row& r) { return node_address(r, "ExternalIP"); }},
    {"OS-Image", "string", "", 1, "Operating system.",
     cell([](corev1::node node) { return non_empty_or(node.status().node_info().os_image(), "<unknown>"); })},
    {"Kernel-Version", "string", "", 1, "Kernel version and architecture.", kernel_version},
    {"Container-Runtime", "string", "", 1, "Name and version of the container runtime.", cell([](corev1::node node) {
       return non_empty_or(node.status().node_info().container_runtime_version(), "<unknown>");
     })},
};

} // namespace

kind node_kind() {
  return {.defaults = set_node,
          .valid = {.always = check_node, .update = check_node_update, .status = check_node_status},
          .warn = warn_node,
          .columns = table_columns<node_columns>};
}

} // namespace troupe::policies::kinds
