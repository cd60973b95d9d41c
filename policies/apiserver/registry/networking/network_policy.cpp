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

void check_port(report& out, const field_path& at, const json::object& port) {
  check_optional_one_of(out, at, port, "protocol", {"TCP", "UDP", "SCTP"});
  auto* number = port.if_contains("port");
  auto last = api::int_at(port, {"endPort"});
  bool ranged = !absent(port, "endPort");
  if (!number || number->is_null()) {
    if (ranged) out.invalid(at / "endPort", last, "may not be specified when `port` is not specified");
  } else if (number->is_string()) {
    if (ranged) out.invalid(at / "endPort", last, "may not be specified when `port` is non-numeric");
    out.invalid(at / "port", std::string_view(number->get_string()), is_port_name(number->get_string()));
  } else {
    auto first = number_of(number);
    out.invalid(at / "port", first, is_port_number(first));
    if (!ranged) return;
    if (last < first) out.invalid(at / "endPort", first, "must be greater than or equal to `port`");
    out.invalid(at / "endPort", last, is_port_number(last));
  }
}

void check_block(report& out, const field_path& at, const json::object& block) {
  auto cidr = api::string_at(block, {"cidr"});
  if (cidr.empty()) return out.required(at / "cidr");
  out.invalid_if_new(at / "cidr", cidr, is_cidr(cidr));
  auto range = parse_cidr(cidr);
  if (!range) return;
  for (const auto& [text_at, text] : strings_in(at, block, "except")) {
    out.invalid_if_new(text_at, text, is_cidr(text));
    auto hole = parse_cidr(text);
    if (hole && (!range->contains(hole->base) || range->prefix >= hole->prefix))
      out.invalid(text_at, text, "must be a strict subset of `cidr`");
  }
}

void check_peer(report& out, const field_path& at, const json::object& peer) {
  int peers = 0;
  for (auto name : {"podSelector", "namespaceSelector"})
    if (auto* selector = api::object_at(peer, {name})) {
      ++peers;
      check_label_selector(out, at / name, selector);
    }
  auto* block = api::object_at(peer, {"ipBlock"});
  if (block) {
    ++peers;
    check_block(out, at / "ipBlock", *block);
  }
  if (peers == 0)
    out.required(at, "must specify a peer");
  else if (peers > 1 && block)
    out.forbidden(at, "may not specify both ipBlock and another peer");
}

void check_rules(report& out, const json::object& spec, std::string_view direction, std::string_view peers) {
  for (const auto& [at, rule] : objects_in(spec_at, spec, direction)) {
    for (const auto& [port_at, port] : objects_in(at, rule, "ports"))
      check_port(out, port_at, port);
    for (const auto& [peer_at, peer] : objects_in(at, rule, peers))
      check_peer(out, peer_at, peer);
  }
}

void check_network_policy(report& out, const json::object& body) {
  auto* spec = api::object_at(body, {"spec"});
  if (!spec) return;
  check_label_selector(out, spec_at / "podSelector", api::object_at(*spec, {"podSelector"}));
  check_rules(out, *spec, "ingress", "from");
  check_rules(out, *spec, "egress", "to");
  check_network_policy_size(out, body);
  auto at = spec_at / "policyTypes";
  auto* types = api::array_at(*spec, {"policyTypes"});
  if (types && types->size() > 2)
    return out.invalid_shown(at, json::serialize(*types), "may not specify more than two policyTypes");
  for (const auto& [type_at, type] : strings_in(at, types))
    check_supported(out, type_at, type, {"Ingress", "Egress"});
}

void warn_network_policy(texts& out, const change& c) {
  for (auto [direction, peers] : {std::pair<std::string_view, std::string_view>{"ingress", "from"}, {"egress", "to"}})
    for (const auto& [one, rule] : objects_in(spec_at / direction, api::array_at(c.body, {"spec", direction})))
      for (const auto& [peer_at, peer] : objects_in(one, rule, peers)) {
        auto* block = api::object_at(peer, {"ipBlock"});
        if (!block) continue;
        auto at = peer_at / "ipBlock";
        about_cidr(out, at / "cidr", api::string_at(*block, {"cidr"}));
        for (const auto& [cidr_at, cidr] : strings_in(at, *block, "except"))
          about_cidr(out, cidr_at, cidr);
      }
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
