#include "policies/api/views/resource_v1.hpp"
#include "policies/apiserver/fields/resource_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

void set_resource_slice(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  each(*spec, "devices", [](json::object& device) {
    auto* mappings = object_in(device, "nodeAllocatableResourceMappings");
    if (!mappings) return;
    for (auto& member : *mappings)
      if (auto* mapping = member.value().if_object()) fill_absent(*mapping, "allocationMultiplier", "1");
  });
}

void create_resource_slice(json::object& body, const context& ctx) {
  if (auto* spec = object_in(body, "spec"))
    each(*spec, "devices", [&](json::object& device) {
      each(device, "taints", [&](json::object& taint) { fill_blank(taint, "timeAdded", api::format_time(ctx.now)); });
    });
}

void update_resource_slice(std::string_view, json::object& body, const json::object&, const context& ctx) {
  create_resource_slice(body, ctx);
}

constexpr std::size_t devices_max = 128, demanding_devices_max = 64, taints_max = 16, facts_max = 32,
                      attribute_values_max = 48, counter_sets_max = 8, counters_max = 32, consumptions_max = 2,
                      value_bytes_max = 64;

constexpr std::string_view lists[] = {"bools", "ints", "strings", "versions"};

using text::all_digits;

bool is_number(std::string_view text) { return all_digits(text) && (text.size() == 1 || text.front() != '0'); }

bool is_build_part(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c == '-' || text::is_alnum(c); });
}

bool is_release_part(std::string_view text) { return is_build_part(text) && (!all_digits(text) || is_number(text)); }

/// The number of parts between dots, or 0 if one of them is not good.
std::size_t parts(std::string_view version, bool (*good)(std::string_view)) {
  const auto all = text::split(version, '.');
  return std::ranges::all_of(all, good) ? all.size() : 0;
}

/// 1.2.3-rc.1+build.5
bool is_semantic_version(std::string_view text) {
  auto plus = text.find('+');
  if (plus != text.npos && !parts(text.substr(plus + 1), is_build_part)) return false;
  text = text.substr(0, plus);
  auto dash = text.find('-');
  if (dash != text.npos && !parts(text.substr(dash + 1), is_release_part)) return false;
  return parts(text.substr(0, dash), is_number) == 3;
}

void check_attribute_text(report& out, const field_path& at, std::string_view value, bool version) {
  if (version && !is_semantic_version(value))
    out.invalid(at, value, "must be a string compatible with semver.org spec 2.0.0");
  if (value.size() > value_bytes_max) out.too_long(at, value_bytes_max);
}

void check_attribute(report& out, const field_path& at, const json::object& attribute) {
  int values = 0;
  for (std::string_view name : {"bool", "int", "string", "version"})
    values += !absent(attribute, name);
  for (std::string_view name : {"string", "version"})
    if (!absent(attribute, name))
      check_attribute_text(out, at / name, api::string_at(attribute, {name}), name == "version");
  for (auto name : lists) {
    auto* list = api::array_at(attribute, {name});
    if (!list) continue;
    ++values;
    auto where = at / name;
    if (list->empty()) out.invalid(where, attribute.if_contains(name), "must not be empty if specified");
    for (const auto& [value_at, value] : strings_in(where, list))
      check_attribute_text(out, value_at, value, name == "versions");
  }
  if (!values) out.invalid(at, "", "exactly one value must be specified");
  if (values > 1) out.invalid_shown(at, json::serialize(attribute), "exactly one value must be specified");
}

std::size_t count_values(const json::object* attributes) {
  std::size_t count = 0;
  if (attributes)
    for (auto& member : *attributes) {
      std::size_t own = 0;
      for (auto name : lists)
        if (auto* list = api::array_at(member.value(), {name})) own += list->size();
      count += std::max<std::size_t>(own, 1);
    }
  return count;
}

void check_counters(report& out, const object_field& field) {
  const auto& counters = field.document();
  if (counters.empty()) return out.required(field);
  if (counters.size() > counters_max) return out.too_many(field, counters.size(), counters_max);
  for (const auto& member : counters)
    check_device_label(out, field, member.key());
}

/// Where something can be used: exactly one of these members says it. `names` is how the text lists them.
void check_places(report& out, const auto& in, std::string_view required,
                  std::initializer_list<std::string_view> flags) {
  std::vector<std::string> set;
  if (const auto name = in.node_name(); !name.empty()) {
    set.emplace_back("`nodeName`");
    check_format(out, name, is_dns_subdomain);
  } else if (name.is_set()) {
    out.invalid(name, "must be either unset or set to a non-empty string");
  }
  if (const auto selector = in.node_selector()) {
    set.emplace_back("`nodeSelector`");
    check_node_selector(out, selector, selector.document());
    // Selectors of whole slices are merged with each other.
    const auto terms = selector.node_selector_terms();
    if (terms.size() > 1 && flags.size() > 1)
      out.invalid(terms, terms.raw(), "must have exactly one node selector term");
  }
  for (const auto name : flags) {
    if (const bool_field flag(in / name, in.document().if_contains(name)); *flag)
      set.push_back(fmt::format("`{}`", name));
    else if (flag.is_set())
      out.invalid(flag, flag.raw(), "must be either unset or set to true");
  }
  if (set.empty()) out.required(in, required);
  if (set.size() > 1)
    out.invalid(in, fmt::format("{{{}}}", fmt::join(set, ", ")),
                fmt::format("{}, but multiple fields are set", required));
}

void check_mappings(report& out, const resourcev1::device_field& device) {
  const auto mappings = device.node_allocatable_resource_mappings();
  for (const auto& member : mappings.document()) {
    const auto mapping =
        resourcev1::node_allocatable_resource_mapping_field(mappings.key(member.key()), &member.value());
    const auto multiplier = mapping.allocation_multiplier(), key = mapping.capacity_key();
    if (!is_native_resource(member.key()))
      out.invalid(mapping, member.key(), "must be a node allocatable resource name");
    if (!multiplier.is_set() && !key.is_set()) {
      out.invalid(mapping, "", "at least one of allocationMultiplier or capacityKey must be set");
      continue;
    }
    if (auto amount = api::quantity::parse(*multiplier); amount && amount->milli() <= 0)
      out.invalid(multiplier, "must be positive");
    if (key.is_set() && !device.capacity().document().contains(*key)) out.not_found(key);
  }
}

void check_device(report& out, const resourcev1::device_field& device, bool has_place) {
  check_required_name(out, device.name(), is_dns_label);
  const auto attributes = device.attributes(), capacity = device.capacity();
  if (const auto facts = attributes.document().size() + capacity.document().size(); facts > facts_max)
    out.invalid(device, static_cast<std::int64_t>(facts),
                fmt::format("the total number of attributes and capacities must not exceed {}", facts_max));
  if (auto values = count_values(attributes.if_object()); values > attribute_values_max)
    out.invalid(device, static_cast<std::int64_t>(values),
                fmt::format("the total number of attribute values must not exceed {}", attribute_values_max));
  for (const auto& member : attributes.document()) {
    check_attribute_name(out, attributes, member.key());
    if (auto* attribute = member.value().if_object()) check_attribute(out, attributes.key(member.key()), *attribute);
  }
  for (const auto& member : capacity.document()) {
    check_attribute_name(out, capacity, member.key());
    if (auto* own = member.value().if_object())
      check_device_capacity(out, capacity.key(member.key()), *own, *device.allow_multiple_allocations());
  }
  if (fits(out, device.taints(), taints_max))
    for (const auto& taint : device.taints())
      check_device_taint(out, taint, taint.document());
  if (const auto consumes = device.consumes_counters(); fits(out, consumes, consumptions_max)) {
    for (const auto& entry : consumes) {
      check_required_name(out, entry.counter_set(), is_dns_label);
      check_counters(out, entry.counters());
    }
    check_distinct(out, consumes, consumes.if_array(), "counterSet");
  }
  if (has_place)
    check_places(
        out, device,
        "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is "
        "set to true in the ResourceSlice spec",
        {"allNodes"});
  else if (device.node_name().is_set() || device.node_selector().is_set() || device.all_nodes().is_set())
    out.invalid(device, nullptr,
                "`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true "
                "in the ResourceSlice spec");
  check_binding_conditions(out, device, device.document());
  check_mappings(out, device);
}

/// Devices that take more work to allocate: a slice holds fewer of them.
bool is_demanding(const json::value& device) {
  if (!api::list_at(device, {"taints"}).empty() || !api::list_at(device, {"consumesCounters"}).empty()) return true;
  auto* attributes = api::object_at(device, {"attributes"});
  return attributes && std::any_of(attributes->begin(), attributes->end(), [](auto& member) {
           return std::any_of(std::begin(lists), std::end(lists),
                              [&](auto name) { return api::array_at(member.value(), {name}); });
         });
}

void check_resource_slice(report& out, const json::object& body) {
  const auto spec = resourcev1::resource_slice_field(body).spec();
  const auto pool = spec.pool();
  check_driver_name(out, spec.driver(), *spec.driver());
  check_pool_name(out, pool.name(), *pool.name());
  if (*pool.resource_slice_count() <= 0) out.invalid(pool.resource_slice_count(), "must be greater than zero");
  if (*pool.generation() < 0) out.invalid(pool.generation(), "must be greater than or equal to zero");
  check_places(out, spec, "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required",
               {"allNodes", "perDeviceNodeSelection"});

  const auto devices = spec.devices();
  const auto shared = spec.shared_counters();
  if (devices.if_array() && shared.if_array())
    out.invalid(spec, "", "only one of `sharedCounters` or `devices` is allowed");
  const bool demanding = !devices.empty() && std::ranges::any_of(*devices.if_array(), is_demanding);
  if (fits(out, devices, demanding ? demanding_devices_max : devices_max)) {
    for (const auto& device : devices)
      check_device(out, device, *spec.per_device_node_selection());
    check_distinct(out, devices, devices.if_array(), "name");
  }
  if (!fits(out, shared, counter_sets_max)) return;
  for (const auto& set : shared) {
    check_required_name(out, set.name(), is_dns_label);
    check_counters(out, set.counters());
  }
  check_distinct(out, shared, shared.if_array(), "name");
}

void check_resource_slice_update(report& out, const json::object& body, const json::object& old) {
  const auto spec = resourcev1::resource_slice_field(body).spec(),
             before = resourcev1::resource_slice_field(old).spec();
  check_immutable(out, spec.pool().name(), before.pool().name());
  check_immutable(out, spec.driver(), before.driver());
  check_immutable(out, spec.node_name(), before.node_name());
}

constexpr column device_slice_columns[] = {
    name_column,
    {"Node", "string", "", 0, "Node of the devices.",
     cell([](resourcev1::resource_slice slice) { return slice.spec().node_name().value_or(""); })},
    {"Driver", "string", "", 0, "Driver of the devices.",
     cell([](resourcev1::resource_slice slice) { return slice.spec().driver(); })},
    {"Pool", "string", "", 0, "Pool of the devices.",
     cell([](resourcev1::resource_slice slice) { return slice.spec().pool().name(); })},
    age_column,
};

} // namespace

kind resource_slice_kind() {
  return {.defaults = set_resource_slice,
          .valid = {.always = check_resource_slice, .update = check_resource_slice_update},
          .prepare = {.create = create_resource_slice, .update = update_resource_slice},
          .columns = table_columns<device_slice_columns>};
}

} // namespace troupe::policies::kinds
