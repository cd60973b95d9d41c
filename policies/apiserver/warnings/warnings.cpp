#include "policies/apiserver/warnings/warnings.hpp"
#include "policies/api/list_index.hpp"
#include "policies/api/quantity.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <limits>
#include <utility>

namespace troupe::policies::warnings {

texts about_status(const api::group_version_kind& kind, const json::object& body) {
  texts out;
  constexpr field_path ingress_at("status.loadBalancer.ingress");
  if (kind.kind == "Service" || kind.kind == "Ingress")
    for (const auto& [at, entry] : objects_in(ingress_at, api::array_at(body, {"status", "loadBalancer", "ingress"})))
      about_ip(out, at, api::string_at(entry, {"ip"}));
  if (kind.kind != "Pod") return out;
  for (const auto* list : {"podIPs", "hostIPs"})
    for (const auto& [at, entry] : objects_in(validation::status_at / list, api::array_at(body, {"status", list})))
      about_ip(out, at / "ip", api::string_at(entry, {"ip"}));
  return out;
}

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

namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 8> old_labels{{
    {"beta.kubernetes.io/arch", R"(deprecated since v1.14; use "kubernetes.io/arch" instead)"},
    {"beta.kubernetes.io/os", R"(deprecated since v1.14; use "kubernetes.io/os" instead)"},
    {"failure-domain.beta.kubernetes.io/region",
     R"(deprecated since v1.17; use "topology.kubernetes.io/region" instead)"},
    {"failure-domain.beta.kubernetes.io/zone", R"(deprecated since v1.17; use "topology.kubernetes.io/zone" instead)"},
    {"beta.kubernetes.io/instance-type", R"(deprecated since v1.17; use "node.kubernetes.io/instance-type" instead)"},
    {"app.kubernetes.io/created-by", "deprecated since v1.9"},
    {"scheduler.alpha.kubernetes.io/preferAvoidPods", "deprecated since v1.22; use Taints and Tolerations instead"},
    {"node-role.kubernetes.io/master", R"(use "node-role.kubernetes.io/control-plane" instead)"},
}};

/// Whether the amount has a part below one unit. Most amounts show at a glance that they have none.
bool fractional(std::string_view text, api::quantity& amount) {
  if (text.find_first_of(".munE-") == std::string_view::npos) return false;
  auto parsed = api::quantity::parse(text);
  if (!parsed || parsed->value() == std::numeric_limits<std::int64_t>::max()) return false;
  amount = *parsed;
  return api::quantity::from_units(amount.value()) != amount;
}

} // namespace

void say(texts& out, const field_path& at, std::string_view text) {
  out.push_back(fmt::format("{}: {}", at.text(), text));
}

std::string_view label_advice(std::string_view key) noexcept {
  for (auto& [label, advice] : old_labels)
    if (label == key) return advice;
  return {};
}

void about_ips(texts& out, const field_path& at, const json::array* ips) {
  for (const auto& [ip_at, ip] : strings_in(at, ips))
    about_ip(out, ip_at, ip);
}

void about_bytes(texts& out, const field_path& at, const json::object* amounts, std::string_view name) {
  auto* value = amounts ? amounts->if_contains(name) : nullptr;
  if (!value || !value->is_string()) return;
  if (api::quantity amount; fractional(value->get_string(), amount))
    say(out, at.key(name), fmt::format("fractional byte value \"{}\" is invalid, must be an integer", amount.text()));
}

void about_claim(texts& out, const field_path& at, const json::object& spec) {
  auto resources = at / "resources";
  for (std::string_view list : {"requests", "limits"}) {
    auto list_at = resources / list;
    about_bytes(out, list_at, api::object_at(spec, {"resources", list}), "storage");
  }
}

void about_node_term(texts& out, const field_path& at, const json::object& term, term_values values) {
  for (const auto& [one, e] : objects_in(at, term, "matchExpressions")) {
    auto key = api::string_at(e, {"key"});
    if (auto advice = label_advice(key); !advice.empty()) say(out, one / "key", fmt::format("{} is {}", key, advice));
    if (values == term_values::taken) continue;
    for (const auto& [value_at, value] : strings_in(one / "values", api::array_at(e, {"values"})))
      for (auto& wrong : validation::is_label_value(value))
        say(out, value_at, fmt::format("{} is invalid, {}", value, wrong));
  }
}

void about_name(texts& out, const json::object& body, std::string_view use) {
  auto wrong = validation::is_dns_label(api::string_at(body, {"metadata", "name"}));
  if (wrong.empty()) return;
  constexpr field_path name_at("metadata.name");
  say(out, name_at,
      fmt::format("this is used in {}, which can result in surprising behavior; a DNS label is recommended: [{}]", use,
                  fmt::join(wrong, " ")));
}

// Addresses in the form of RFC 5952, and those that hide an IPv4 address.

namespace {

/// Go prints an IPv4-mapped address as IPv4.
std::string canonical(const text::ip_address& a) {
  if (!a.maps_ipv4()) return a.to_string();
  return text::ip_address::from_bytes(&a.bytes[12], 4).to_string();
}

} // namespace

void about_ip(texts& out, const field_path& at, std::string_view ip) {
  // What has no colon and is valid can be written in one way only.
  if (ip.find(':') == std::string_view::npos) return;
  auto address = validation::parse_ip(ip);
  if (!address) return;
  auto right = canonical(*address);
  if (address->maps_ipv4())
    say(out, at, fmt::format(R"(non-standard IP address "{}" is invalid: use "{}")", ip, right));
  else if (right != ip)
    say(out, at, fmt::format(R"(IPv6 address "{}" should be in RFC 5952 canonical format ("{}"))", ip, right));
}

void about_cidr(texts& out, const field_path& at, std::string_view cidr) {
  auto range = validation::parse_cidr(cidr);
  if (!range) return;
  auto first = range->network();
  // The range of an IPv4 address inside IPv6 is counted in IPv4.
  bool inside = range->base.maps_ipv4();
  auto right = fmt::format("{}/{}", canonical(first), first.maps_ipv4() ? range->prefix - 96 : range->prefix);
  auto before = out.size();
  if (first.bytes != range->base.bytes)
    say(out, at,
        fmt::format(R"(CIDR value "{}" is ambiguous in this context (should be "{}" or "{}/{}"?))", cidr, right,
                    canonical(range->base), range->base.v6 ? 128 : 32));
  if (inside) say(out, at, fmt::format(R"(non-standard CIDR value "{}" is invalid: use "{}")", cidr, right));
  if (out.size() == before && range->base.v6 && right != cidr)
    say(out, at, fmt::format(R"(IPv6 CIDR value "{}" should be in RFC 5952 canonical format ("{}"))", cidr, right));
}

namespace json = api::json;

std::string drop_double_owners(json::object& body) {
  auto* metadata = defaulting::object_in(body, "metadata");
  auto* owners = metadata ? defaulting::array_in(*metadata, "ownerReferences") : nullptr;
  if (!owners || owners->size() < 2) return {};
  json::array kept;
  std::unordered_set<std::string> seen;
  std::string doubles;
  for (auto& owner : *owners) {
    if (seen.insert(api::semantic_key(owner)).second) {
      kept.push_back(std::move(owner));
      continue;
    }
    if (!doubles.empty()) doubles += ", ";
    doubles += api::string_at(owner, {"uid"});
  }
  *owners = std::move(kept);
  if (doubles.empty()) return {};
  return fmt::format(".metadata.ownerReferences contains duplicate entries; API server dedups owner references in "
                     "1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) "
                     "observed: {}",
                     doubles);
}

} // namespace troupe::policies::warnings
