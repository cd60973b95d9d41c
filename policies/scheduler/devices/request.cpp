#include "policies/scheduler/devices/request.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::dra {

namespace {

/// Empty, or what is wrong with it.
std::string read_alternative(alternative& out, const api::object_table& classes) {
  auto& spec = *out.spec;
  auto class_name = api::string_at(spec, {"deviceClassName"});
  out.device_class = classes.find({"", std::string(class_name)});
  if (!out.device_class) return fmt::format("device class {} does not exist", class_name);
  if (auto* shares = api::object_at(spec, {"capacity", "requests"}); shares && !shares->empty())
    return "requests for a part of a device's capacity are not supported";
  out.all = api::string_at(spec, {"allocationMode"}) == "All";
  out.admin = api::bool_at(spec, {"adminAccess"});
  out.count = static_cast<std::size_t>(std::max<std::int64_t>(api::int_at(spec, {"count"}), 1));
  for (auto* from : {&out.device_class->spec(), &spec})
    for (auto& each : list_at(*from, {"selectors"})) {
      auto compiled = selector::compile(api::string_at(each, {"cel", "expression"}));
      if (!compiled) return "CEL compile error: " + compiled.error();
      out.selectors.push_back(std::move(*compiled));
    }
  return {};
}

bool is_tolerated(const json::value& taint, const json::array& tolerations) {
  auto effect = api::string_at(taint, {"effect"});
  if (effect != "NoSchedule" && effect != "NoExecute") return true;
  for (auto& each : tolerations) {
    auto same = [&](std::string_view name) { return api::string_at(each, {name}) == api::string_at(taint, {name}); };
    auto covers = [&](std::string_view name) { return api::string_at(each, {name}).empty() || same(name); };
    if (covers("effect") && covers("key") && (api::string_at(each, {"operator"}) == "Exists" || same("value")))
      return true;
  }
  return false;
}

/// Empty where all nodes reach the devices. The selectors of slices have one term each.
json::object common_term(const std::vector<given_device>& devices, std::string_view node) {
  json::object term;
  for (auto& each : devices) {
    auto& place = each.what->place();
    if (!api::string_at(place, {"nodeName"}).empty() || api::bool_at(*each.what->spec, {"bindsToNode"})) {
      json::object named{{"key", "metadata.name"}, {"operator", "In"}, {"values", json::array(1, json::value(node))}};
      term.clear();
      term["matchFields"].emplace_array().push_back(std::move(named));
      return term;
    }
    auto& terms = list_at(place, {"nodeSelector", "nodeSelectorTerms"});
    if (terms.empty()) continue;
    for (std::string_view part : {"matchExpressions", "matchFields"})
      for (auto& rule : list_at(terms.front(), {part})) {
        auto& rules = term.contains(part) ? term[part].get_array() : term[part].emplace_array();
        if (std::find(rules.begin(), rules.end(), rule) == rules.end()) rules.push_back(rule);
      }
  }
  return term;
}

json::array configuration_for(const api::object& claim, const std::vector<const alternative*>& chosen) {
  json::array out;
  auto add = [&](const json::value& entry, std::string_view source) -> json::object& {
    auto& made = out.emplace_back(entry).as_object();
    made["source"] = source;
    return made;
  };
  for (auto* each : chosen)
    for (auto& entry : list_at(each->device_class->spec(), {"config"}))
      add(entry, "FromClass")["requests"].emplace_array().emplace_back(each->name);
  for (auto& entry : list_at(claim.spec(), {"devices", "config"})) {
    auto& names = list_at(entry, {"requests"});
    if (names.empty() || std::ranges::any_of(chosen, [&](auto* each) { return each->is_named_in(names); }))
      add(entry, "FromClaim");
  }
  return out;
}

} // namespace

bool alternative::is_named_in(const json::array& names) const {
  for (auto& each : names)
    if (each.is_string() && (each.get_string() == request || each.get_string() == name)) return true;
  return names.empty();
}

tl::expected<wanted_devices, std::string> read_requests(const api::object_ptr& claim,
                                                        const api::object_table& classes) {
  wanted_devices out{claim, {}};
  for (auto& request : list_at(claim->spec(), {"devices", "requests"})) {
    std::string name(api::string_at(request, {"name"}));
    auto& ways = out.requests.emplace_back();
    if (auto* exactly = api::object_at(request, {"exactly"})) ways.push_back({name, name, exactly});
    for (auto& each : list_at(request, {"firstAvailable"}))
      if (each.is_object())
        ways.push_back({name, fmt::format("{}/{}", name, api::string_at(each, {"name"})), &each.get_object()});
    for (auto& each : ways)
      if (auto why = read_alternative(each, classes); !why.empty())
        return tl::unexpected(fmt::format("claim {}, request {}: {}", claim->name(), each.name, why));
  }
  return out;
}

std::string_view obstacle(const alternative& wanted, const device& d) {
  auto& spec = *d.spec;
  if (!list_at(spec, {"consumesCounters"}).empty()) return "is a partition, which is not supported";
  if (api::bool_at(spec, {"allowMultipleAllocations"})) return "allows multiple allocations, which is not supported";
  if (!list_at(spec, {"bindingConditions"}).empty()) return "has binding conditions, which are not supported";
  for (auto& taint : list_at(spec, {"taints"}))
    if (!is_tolerated(taint, list_at(*wanted.spec, {"tolerations"}))) return "has a taint that is not tolerated";
  return {};
}

json::object allocation_for(const api::object& claim, const std::vector<const alternative*>& chosen,
                            const std::vector<given_device>& devices, std::string_view node) {
  json::array results;
  for (auto& [to, what] : devices) {
    json::object result;
    result["request"] = to->name;
    result["driver"] = api::string_at(*what->slice, {"driver"});
    result["pool"] = api::string_at(*what->slice, {"pool", "name"});
    result["device"] = api::string_at(*what->spec, {"name"});
    if (to->admin) result["adminAccess"] = true;
    if (auto& tolerations = list_at(*to->spec, {"tolerations"}); !tolerations.empty())
      result["tolerations"] = tolerations;
    results.push_back(std::move(result));
  }
  json::object out;
  auto& part = api::ensure_object(out, {"devices"});
  if (!results.empty()) part["results"] = std::move(results);
  if (auto config = configuration_for(claim, chosen); !config.empty()) part["config"] = std::move(config);
  if (auto term = common_term(devices, node); !term.empty())
    api::ensure_object(out, {"nodeSelector"})["nodeSelectorTerms"].emplace_array().push_back(std::move(term));
  return out;
}

} // namespace troupe::policies::dra
