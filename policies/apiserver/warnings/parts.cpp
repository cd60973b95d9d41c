#include "policies/apiserver/warnings/parts.hpp"
#include "policies/api/quantity.hpp"
#include <array>
#include <fmt/format.h>
#include <limits>
#include <utility>

namespace troupe::policies::warnings {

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
    for (const auto& [value_at, value] : strings_in(one, e, "values"))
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

} // namespace troupe::policies::warnings
