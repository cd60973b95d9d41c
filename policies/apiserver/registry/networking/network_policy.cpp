#include "policies/apiserver/fields/networking_v1.hpp"
#include "policies/apiserver/registry/common/network_limits.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"

namespace troupe::policies::kinds {

namespace {

void set_network_policy(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  for (auto direction : {"ingress", "egress"})
    each(*spec, direction, [](json::object& rule) {
      each(rule, "ports", [](json::object& port) { fill_absent(port, "protocol", "TCP"); });
    });
  if (has_items(*spec, {"policyTypes"})) return;
  (*spec)["policyTypes"] = has_items(*spec, {"egress"}) ? json::array{"Ingress", "Egress"} : json::array{"Ingress"};
}

void check_port(report& out, const networkingv1::network_policy_port_field& entry) {
  check_optional_one_of(out, entry.protocol(), {"TCP", "UDP", "SCTP"});
  const auto last = entry.end_port();
  if (const auto port = entry.port(); !port.is_set()) {
    if (last.is_set()) out.invalid(last, "may not be specified when `port` is not specified");
  } else if (port.raw()->is_string()) {
    if (last.is_set()) out.invalid(last, "may not be specified when `port` is non-numeric");
    check_format(out, field_cast<string_field>(port), is_port_name);
  } else {
    const auto first = number_of(port.raw());
    out.invalid(port, first, is_port_number(first));
    if (!last.is_set()) return;
    if (*last < first) out.invalid(last, first, "must be greater than or equal to `port`");
    out.invalid(last, is_port_number(*last));
  }
}

void check_block(report& out, const networkingv1::ip_block_field& block) {
  const auto cidr = block.cidr();
  if (cidr.empty()) return out.required(cidr);
  out.invalid_if_new(cidr, *cidr, is_cidr(*cidr));
  auto range = parse_cidr(*cidr);
  if (!range) return;
  for (const auto& except : block.except()) {
    out.invalid_if_new(except, *except, is_cidr(*except));
    auto hole = parse_cidr(*except);
    if (hole && (!range->contains(hole->base) || range->prefix >= hole->prefix))
      out.invalid(except, "must be a strict subset of `cidr`");
  }
}

void check_peer(report& out, const networkingv1::network_policy_peer_field& peer) {
  check_label_selector(out, peer.pod_selector());
  check_label_selector(out, peer.namespace_selector());
  const bool has_selector = peer.pod_selector() || peer.namespace_selector();
  const auto block = peer.ip_block();
  if (block) check_block(out, block);
  if (!block && !has_selector) out.required(peer, "must specify a peer");
  if (block && has_selector) out.forbidden(peer, "may not specify both ipBlock and another peer");
}

void check_traffic_rule(report& out, const list_field<networkingv1::network_policy_port_field>& ports,
                        const list_field<networkingv1::network_policy_peer_field>& peers) {
  for (const auto& port : ports)
    check_port(out, port);
  for (const auto& peer : peers)
    check_peer(out, peer);
}

void check_network_policy(report& out, const json::object& body) {
  const auto spec = networkingv1::network_policy_field(body).spec();
  if (!spec) return;
  check_label_selector(out, spec.pod_selector());
  for (const auto& rule : spec.ingress())
    check_traffic_rule(out, rule.ports(), rule.from());
  for (const auto& rule : spec.egress())
    check_traffic_rule(out, rule.ports(), rule.to());
  check_network_policy_size(out, body);
  const auto types = spec.policy_types();
  if (types.size() > 2)
    return out.invalid_shown(types, json::serialize(*types.raw()), "may not specify more than two policyTypes");
  for (const auto& type : types)
    check_supported(out, type, {"Ingress", "Egress"});
}

void warn_network_policy(texts& out, const change& c) {
  const auto warn_peers = [&](const list_field<networkingv1::network_policy_peer_field>& peers) {
    for (const auto& peer : peers)
      if (const auto block = peer.ip_block()) {
        about_cidr(out, block.cidr(), *block.cidr());
        for (const auto& cidr : block.except())
          about_cidr(out, cidr, *cidr);
      }
  };
  const auto spec = networkingv1::network_policy_field(c.body).spec();
  for (const auto& rule : spec.ingress())
    warn_peers(rule.from());
  for (const auto& rule : spec.egress())
    warn_peers(rule.to());
}

constexpr column network_policy_columns[] = {
    name_column,
    {"Pod-Selector", "string", "", 0, "Label selector for the pods that the policy applies to.",
     [](const row& r) { return json::value(selector_text(object_at(r.body, {"spec", "podSelector"}))); }},
    age_column,
};

} // namespace

kind network_policy_kind() {
  return {.defaults = set_network_policy,
          .valid = {.always = check_network_policy},
          .warn = warn_network_policy,
          .columns = table_columns<network_policy_columns>};
}

} // namespace troupe::policies::kinds
