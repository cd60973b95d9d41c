#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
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
    auto single = std::string(corev1::node_spec(spec).pod_cidr());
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

void check_taints(report& out, const list_field<corev1::taint_field>& taints) {
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const auto& taint : taints) {
    check_format(out, taint.key(), is_qualified_name);
    if (auto wrong = is_label_value(*taint.value()); !wrong.empty()) out.invalid(taint.value(), text::join(wrong, ";"));
    check_taint_effect(out, taint.effect(), *taint.effect());
    if (!seen.emplace(*taint.key(), *taint.effect()).second)
      out.duplicate_shown(taint, json::serialize(taint.document()) + ": taints must be unique by key and effect pair");
  }
}

void check_amounts(report& out, const json::object& body) {
  const auto status = corev1::node_field(body).status();
  for (const auto& list : {status.capacity(), status.allocatable()}) {
    for (auto& amount : list.document())
      check_resource_amount(out, list.key(amount.key()), amount.key(), amount.value());
  }
}

void check_ranges(report& out, const json::object& body) {
  const auto ranges = corev1::node_field(body).spec().pod_cidrs();
  std::size_t v4 = 0, v6 = 0;
  for (const auto& text : ranges) {
    out.invalid_if_new(text, *text, is_cidr(*text));
    if (auto range = parse_cidr(*text)) ++(range->base.v6 ? v6 : v4);
  }
  if (v4 > 1 || v6 > 1)
    out.invalid_shown(ranges, shown(ranges.raw()), "may specify no more than one CIDR for each IP family");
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
  for (const auto& name : corev1::node_field(body).status().declared_features()) {
    if ((*name).size() > bytes_max)
      out.invalid(name,
                  fmt::format("invalid feature name {}: must be no more than {} characters", shown(*name), bytes_max));
    else if (!is_feature_name(*name))
      out.invalid(
          name,
          fmt::format("invalid feature name {}: must start with an UpperCamelCase segment, with subsequent segments "
                      "separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric "
                      "characters and slashes",
                      shown(*name)));
    if (name.index() > 0 && *name == last) out.duplicate(name);
    if (name.index() > 0 && *name < last) out.invalid(name, "list must be sorted alphabetically");
    last = *name;
  }
}

void check_preemption_policy(report& out, const json::object& body) {
  constexpr std::size_t owners_max = 20;
  const auto owners = corev1::node_field(body).spec().pod_preemption_policy().disable_resize_preemption();
  if (!fits(out, owners, owners_max)) return;
  std::set<std::string_view> seen;
  for (const auto& owner : owners)
    seen.insert(*owner).second ? check_format(out, owner, is_qualified_name) : out.duplicate(owner);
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
  check_taints(out, {taints_at, corev1::node_field(body).spec().taints().raw()});
  check_ranges(out, body);
}

void check_node_update(report& out, const json::object& body, const json::object& old) {
  const corev1::node_field node(body);
  const auto spec = node.spec();
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const auto& address : node.status().addresses())
    if (!seen.emplace(*address.type(), *address.address()).second)
      out.duplicate_shown(address, json::serialize(address.document()));
  // Unlike Kubernetes, Troupe lets a second family be added, so that a Node survives the change to dual-stack.
  const auto before = corev1::node(old).spec().pod_cidrs(), now = corev1::node(body).spec().pod_cidrs();
  const bool adds_family = before.size() == 1 && now.size() == 2 && now[0] == before[0] &&
                           text::family_of(now[1]) != text::family_of(now[0]);
  if (!before.empty() && !adds_family && !same_at(body, old, {"spec", "podCIDRs"}))
    out.forbidden(spec.pod_cidrs(), "node updates may not change podCIDR except from \"\" to valid");
  const auto provider = corev1::node_field(old).spec().provider_id();
  if (!provider.empty() && *provider != *spec.provider_id())
    out.forbidden(spec.provider_id(), "node updates may not change providerID except from \"\" to valid");
  if (*spec.external_id() != *corev1::node_field(old).spec().external_id())
    out.forbidden(spec.external_id(), "may not be updated");
}

void check_node_status(report& out, const json::object& body, const json::object& old) {
  check_node_update(out, body, old);
  check_reported_values(out, body);
}

void warn_node(texts& out, const change& c) {
  const auto spec = corev1::node_field(c.body).spec();
  if (spec.config_source().is_set()) out.emplace_back("spec.configSource: the feature is removed");
  if (!spec.external_id().empty())
    out.emplace_back("spec.externalID: this field is deprecated, and is unused by Kubernetes");
  for (const auto& cidr : spec.pod_cidrs())
    about_cidr(out, cidr, *cidr);
}

json::value node_status(const row& r) {
  auto* ready = condition(r.body, "Ready");
  std::string out = !ready ? "Unknown" : corev1::node_condition(ready).status() == "True" ? "Ready" : "NotReady";
  if (corev1::node(r.body).spec().unschedulable()) out += ",SchedulingDisabled";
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
