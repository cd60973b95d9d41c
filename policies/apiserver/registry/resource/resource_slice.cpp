#include "policies/api/views/resource_v1.hpp"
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

void check_counters(report& out, const field_path& at, const json::object& holder) {
  auto* counters = api::object_at(holder, {"counters"});
  if (!counters || counters->empty()) return out.required(at);
  if (counters->size() > counters_max) return out.too_many(at, counters->size(), counters_max);
  for (auto& member : *counters)
    check_device_label(out, at, member.key());
}

/// Where something can be used: exactly one of these members says it. `names` is how the text lists them.
void check_places(report& out, const field_path& at, const json::object& in, std::string_view required,
                  std::initializer_list<std::string_view> flags) {
  std::vector<std::string> set;
  if (!absent(in, "nodeName")) {
    auto name = api::string_at(in, {"nodeName"});
    if (name.empty())
      out.invalid(at / "nodeName", name, "must be either unset or set to a non-empty string");
    else {
      set.emplace_back("`nodeName`");
      out.invalid(at / "nodeName", name, is_dns_subdomain(name));
    }
  }
  if (auto* selector = api::object_at(in, {"nodeSelector"})) {
    auto where = at / "nodeSelector";
    set.emplace_back("`nodeSelector`");
    check_node_selector(out, where, *selector);
    // Selectors of whole slices are merged with each other.
    auto* terms = api::array_at(*selector, {"nodeSelectorTerms"});
    if (terms && terms->size() > 1 && flags.size() > 1)
      out.invalid(where / "nodeSelectorTerms", selector->if_contains("nodeSelectorTerms"),
                  "must have exactly one node selector term");
  }
  for (auto flag : flags) {
    if (absent(in, flag)) continue;
    if (api::bool_at(in, {flag}))
      set.push_back(fmt::format("`{}`", flag));
    else
      out.invalid(at / flag, in.if_contains(flag), "must be either unset or set to true");
  }
  if (set.empty()) out.required(at, required);
  if (set.size() > 1)
    out.invalid(at, fmt::format("{{{}}}", fmt::join(set, ", ")),
                fmt::format("{}, but multiple fields are set", required));
}

void check_mappings(report& out, const field_path& at, const json::object& device) {
  for (auto& member : api::object_or_empty(device, {"nodeAllocatableResourceMappings"})) {
    auto where = at.key(member.key());
    auto* mapping = member.value().if_object();
    if (!is_native_resource(member.key())) out.invalid(where, member.key(), "must be a node allocatable resource name");
    if (!mapping || (absent(*mapping, "allocationMultiplier") && absent(*mapping, "capacityKey"))) {
      out.invalid(where, "", "at least one of allocationMultiplier or capacityKey must be set");
      continue;
    }
    auto multiplier = api::string_at(*mapping, {"allocationMultiplier"});
    if (auto amount = api::quantity::parse(multiplier); amount && amount->milli() <= 0)
      out.invalid(where / "allocationMultiplier", multiplier, "must be positive");
    auto key = api::string_at(*mapping, {"capacityKey"});
    if (!absent(*mapping, "capacityKey") && !api::find(device, {"capacity", key}))
      out.not_found(where / "capacityKey", key);
  }
}

void check_device(report& out, const field_path& at, const json::object& device, bool has_place) {
  check_device_label(out, at / "name", api::string_at(device, {"name"}));
  auto *attributes = api::object_at(device, {"attributes"}), *capacity = api::object_at(device, {"capacity"});
  auto facts = (attributes ? attributes->size() : 0) + (capacity ? capacity->size() : 0);
  if (facts > facts_max)
    out.invalid(at, static_cast<std::int64_t>(facts),
                fmt::format("the total number of attributes and capacities must not exceed {}", facts_max));
  if (auto values = count_values(attributes); values > attribute_values_max)
    out.invalid(at, static_cast<std::int64_t>(values),
                fmt::format("the total number of attribute values must not exceed {}", attribute_values_max));
  auto attributes_at = at / "attributes", capacity_at = at / "capacity", taints_at = at / "taints",
       consumes_at = at / "consumesCounters";
  if (attributes)
    for (auto& member : *attributes) {
      check_attribute_name(out, attributes_at, member.key());
      if (auto* attribute = member.value().if_object())
        check_attribute(out, attributes_at.key(member.key()), *attribute);
    }
  bool shared = api::bool_at(device, {"allowMultipleAllocations"});
  if (capacity)
    for (auto& member : *capacity) {
      check_attribute_name(out, capacity_at, member.key());
      if (auto* own = member.value().if_object())
        check_device_capacity(out, capacity_at.key(member.key()), *own, shared);
    }
  if (auto* taints = api::array_at(device, {"taints"}); fits(out, taints_at, taints, taints_max))
    for (const auto& [taint_at, taint] : objects_in(taints_at, taints))
      check_device_taint(out, taint_at, taint);
  auto* consumes = api::array_at(device, {"consumesCounters"});
  if (fits(out, consumes_at, consumes, consumptions_max)) {
    for (const auto& [where, one] : objects_in(consumes_at, consumes)) {
      check_device_label(out, where / "counterSet", api::string_at(one, {"counterSet"}));
      check_counters(out, where / "counters", one);
    }
    check_distinct(out, consumes_at, consumes, "counterSet");
  }
  if (has_place)
    check_places(
        out, at, device,
        "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is "
        "set to true in the ResourceSlice spec",
        {"allNodes"});
  else if (!absent(device, "nodeName") || !absent(device, "nodeSelector") || !absent(device, "allNodes"))
    out.invalid(at, nullptr,
                "`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true "
                "in the ResourceSlice spec");
  check_binding_conditions(out, at, device);
  check_mappings(out, at / "nodeAllocatableResourceMappings", device);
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
  auto& spec = spec_of(body);
  constexpr field_path pool_at("spec.pool"), devices_at("spec.devices"), shared_at("spec.sharedCounters");
  check_driver_name(out, spec_at / "driver", api::string_at(spec, {"driver"}));
  check_pool_name(out, pool_at / "name", api::string_at(spec, {"pool", "name"}));
  if (auto count = api::int_at(spec, {"pool", "resourceSliceCount"}); count <= 0)
    out.invalid(pool_at / "resourceSliceCount", count, "must be greater than zero");
  if (auto generation = api::int_at(spec, {"pool", "generation"}); generation < 0)
    out.invalid(pool_at / "generation", generation, "must be greater than or equal to zero");
  check_places(out, spec_at, spec,
               "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required",
               {"allNodes", "perDeviceNodeSelection"});

  auto *devices = api::array_at(spec, {"devices"}), *shared = api::array_at(spec, {"sharedCounters"});
  if (devices && shared) out.invalid(spec_at, "", "only one of `sharedCounters` or `devices` is allowed");
  bool demanding = devices && std::any_of(devices->begin(), devices->end(), is_demanding);
  if (fits(out, devices_at, devices, demanding ? demanding_devices_max : devices_max)) {
    bool by_device = api::bool_at(spec, {"perDeviceNodeSelection"});
    for (const auto& [at, one] : objects_in(devices_at, devices))
      check_device(out, at, one, by_device);
    check_distinct(out, devices_at, devices, "name");
  }
  if (!fits(out, shared_at, shared, counter_sets_max)) return;
  for (const auto& [where, set] : objects_in(shared_at, shared)) {
    check_device_label(out, where / "name", api::string_at(set, {"name"}));
    check_counters(out, where / "counters", set);
  }
  check_distinct(out, shared_at, shared, "name");
}

void check_resource_slice_update(report& out, const json::object& body, const json::object& old) {
  constexpr field_path pool_at("spec.pool");
  check_immutable(out, pool_at / "name", api::find(body, {"spec", "pool", "name"}),
                  api::find(old, {"spec", "pool", "name"}));
  for (std::string_view name : {"driver", "nodeName"})
    check_immutable(out, spec_at / name, api::find(body, {"spec", name}), api::find(old, {"spec", name}));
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
