#include "policies/scheduler/devices/request.hpp"
#include "policies/api/devices/taints.hpp"
#include "policies/api/editors/resource_v1.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <random>

namespace troupe::policies::dra {

namespace {

error_or<> read_alternative(alternative& out, const api::object_table& classes) {
  const auto spec = out.spec;
  out.device_class = classes.find({"", std::string(spec.device_class_name())});
  if (!out.device_class) return failure(fmt::format("device class {} does not exist", spec.device_class_name()));
  out.all = spec.allocation_mode() == "All";
  out.admin = spec.admin_access().value_or(false);
  out.count = static_cast<std::size_t>(std::max<std::int64_t>(spec.count(), 1));
  for (const auto selectors : {resourcev1::device_class(*out.device_class).spec().selectors(), spec.selectors()})
    for (const auto each : selectors) {
      auto compiled = selector::compile(each.cel().expression());
      if (!compiled) return failure("CEL compile error", compiled.error());
      out.selectors.push_back(std::move(*compiled));
    }
  return {};
}

/// A UUID that differs for each share. It is derived from the inputs, so that allocation stays a pure function.
std::string share_id_for(const api::object& claim, const given_device& given) {
  const auto input =
      fmt::format("{} {} {} {} {}", claim.uid(), claim.key().text(), claim.revision(), given.to->name, given.what->id);
  std::array<std::uint32_t, 6> bits{};
  std::seed_seq(input.begin(), input.end()).generate(bits.begin(), bits.end());
  return fmt::format("{:08x}-{:04x}-4{:03x}-8{:03x}-{:04x}{:08x}", bits[0], bits[1] >> 16U, bits[2] >> 20U,
                     bits[3] >> 20U, bits[4] >> 16U, bits[5]);
}

void add_share(resourcev1::device_request_allocation_result_editor result, const api::object& claim,
               const given_device& given) {
  result.set_share_id(share_id_for(claim, given));
  for (const auto capacity : given.what->spec.capacity()) {
    const std::string name(short_name(capacity.first, given.what->slice.driver()));
    result.set_in_consumed_capacity(capacity.first, given.consumed->at(name));
  }
}

/// Returns an empty term if all nodes can reach the devices. The selector of a slice has exactly one term.
json::object common_term(const std::vector<given_device>& devices, std::string_view node) {
  json::object out;
  const corev1::node_selector_term_editor term(out);
  const auto lacks = [](auto list, auto rule) {
    return std::ranges::none_of(list, [&](auto each) { return each.document() == rule.document(); });
  };
  for (auto& each : devices) {
    if (!each.what->node_name.empty() || each.what->spec.binds_to_node().value_or(false)) {
      out.clear();
      term.add_to_match_fields().set_key("metadata.name").set_operator("In").add_to_values(node);
      break;
    }
    const auto own = each.what->node_selector.node_selector_terms()[0];
    for (const auto rule : own.match_expressions())
      if (lacks(term.view().match_expressions(), rule)) term.add_to_match_expressions(rule);
    for (const auto rule : own.match_fields())
      if (lacks(term.view().match_fields(), rule)) term.add_to_match_fields(rule);
  }
  return out;
}

void add_configuration(resourcev1::device_allocation_result_editor to, resourcev1::resource_claim claim,
                       const std::vector<const alternative*>& chosen) {
  const auto add = [&](api::view entry, std::string_view source) {
    const auto config = to.add_to_config();
    config.document() = entry.document();
    return config.set_source(source);
  };
  for (auto* each : chosen)
    for (const auto entry : resourcev1::device_class_spec(each->device_class->spec()).config())
      add(entry, "FromClass").add_to_requests(each->name);
  for (const auto entry : claim.spec().devices().config()) {
    const auto names = entry.requests();
    if (names.empty() || std::ranges::any_of(chosen, [&](auto* each) { return each->is_named_in(names); }))
      add(entry, "FromClaim");
  }
}

} // namespace

bool alternative::is_named_in(api::string_list names) const {
  return names.empty() || names.contains(request) || names.contains(name);
}

error_or<wanted_devices> read_requests(const api::object_ptr& claim, const api::object_table& classes) {
  wanted_devices out{claim, {}};
  for (const auto request : resourcev1::resource_claim(*claim).spec().devices().requests()) {
    const std::string name(request.name());
    auto& ways = out.requests.emplace_back();
    if (const auto exactly = request.exactly()) ways.push_back({name, name, exactly});
    for (const auto each : request.first_available())
      ways.push_back({name, fmt::format("{}/{}", name, each.name()), each.document()});
    for (auto& each : ways)
      if (auto read = read_alternative(each, classes); !read)
        return failure(fmt::format("claim {}, request {}", claim->name(), each.name), read.error());
  }
  return out;
}

resourcev1::device_taint blocking_taint(const alternative& wanted,
                                        const std::vector<resourcev1::device_taint>& taints) {
  for (const auto taint : taints)
    if ((taint.effect() == "NoSchedule" || taint.effect() == "NoExecute") &&
        std::ranges::none_of(wanted.spec.tolerations(), [&](auto each) { return tolerates(each, taint); }))
      return taint;
  return {};
}

json::object allocation_for(const api::object& claim, const std::vector<const alternative*>& chosen,
                            const std::vector<given_device>& devices, std::string_view node) {
  json::object out;
  const resourcev1::allocation_result_editor allocation(out);
  for (const auto& given : devices) {
    const auto* to = given.to;
    const auto* what = given.what;
    const auto result = allocation.devices().add_to_results();
    result.set_request(to->name).set_driver(what->slice.driver());
    result.set_pool(what->slice.pool().name()).set_device(what->spec.name());
    if (to->admin) result.set_admin_access(true);
    if (const auto tolerations = to->spec.tolerations(); !tolerations.empty()) result.set_tolerations(tolerations);
    if (what->is_shareable()) add_share(result, claim, given);
    if (what->spec.binding_conditions().empty()) continue;
    result.set_binding_conditions(what->spec.binding_conditions());
    result.set_binding_failure_conditions(what->spec.binding_failure_conditions());
  }
  add_configuration(allocation.devices(), claim, chosen);
  if (const auto term = common_term(devices, node); !term.empty())
    allocation.node_selector().add_to_node_selector_terms(term);
  return out;
}

} // namespace troupe::policies::dra
