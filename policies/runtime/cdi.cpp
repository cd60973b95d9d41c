#include "policies/runtime/cdi.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

namespace troupe::policies::oci {

namespace json = api::json;

namespace {

json::object& object_in(json::object& in, std::string_view name) { return api::ensure_object(in, {name}); }

template <class Key> void replace_or_add(json::array& list, json::value entry, Key key_of) {
  const auto same = std::find_if(list.begin(), list.end(), [&](auto& each) { return key_of(each) == key_of(entry); });
  if (same == list.end())
    list.push_back(std::move(entry));
  else
    *same = std::move(entry);
}

std::string_view variable_name(const json::value& assignment) {
  const auto whole = assignment.is_string() ? std::string_view(assignment.get_string()) : std::string_view();
  return whole.substr(0, whole.find('='));
}

/// A description, and the device of it.
struct described {
  const json::value* all = nullptr;
  const json::value* device = nullptr;
};

described look_up(std::string_view name, std::span<const json::value> descriptions) {
  auto equals = name.find('=');
  if (equals == std::string_view::npos) return {};
  auto kind = name.substr(0, equals), wanted = name.substr(equals + 1);
  described out;
  for (auto& all : descriptions) {
    auto* devices = api::string_at(all, {"kind"}) == kind ? api::array_at(all, {"devices"}) : nullptr;
    if (!devices) continue;
    for (auto& device : *devices)
      if (api::string_at(device, {"name"}) == wanted) out = {&all, &device};
  }
  return out;
}

/// A node that states its own type and numbers need not exist on the host.
error_or<device_node> resolve_node(const json::value& node, const device_finder& find) {
  const std::string path(api::string_at(node, {"path"})), host(api::string_at(node, {"hostPath"}));
  std::string permissions(api::string_at(node, {"permissions"}));
  if (permissions.empty()) permissions = "rwm";
  auto found = find({host.empty() ? path : host, path, permissions});
  const auto type = api::string_at(node, {"type"});
  if (type.empty() || (type != "p" && api::int_at(node, {"major"}) == 0)) return found;
  auto out = found.value_or(device_node{.path = path, .permissions = permissions});
  out.type = type.front();
  out.major = api::int_at(node, {"major"});
  out.minor = api::int_at(node, {"minor"});
  return out;
}

/// Replaces a mount at the same path. The mount comes before those below it, which it would otherwise hide.
void add_mount(json::array& mounts, json::object entry) {
  const std::string path(api::string_at(entry, {"destination"}));
  const auto destination = [](const json::value& mount) { return api::string_at(mount, {"destination"}); };
  const auto at = std::ranges::find_if(
      mounts, [&](const auto& each) { return is_at_or_above(path, std::string(destination(each))); });
  if (at != mounts.end() && destination(*at) == path)
    *at = std::move(entry);
  else
    mounts.emplace(at, std::move(entry));
}

error_or<> add_node(json::object& spec, const json::value& node, const device_finder& find) {
  const auto path = api::string_at(node, {"path"});
  const auto found = resolve_node(node, find);
  if (!found) return tl::unexpected(found.error());
  auto& part = object_in(spec, "linux");
  json::object entry{{"path", path},
                     {"type", std::string(1, found->type)},
                     {"major", found->major},
                     {"minor", found->minor},
                     {"fileMode", api::int_at(node, {"fileMode"}, found->mode)}};
  for (auto* owner : {"uid", "gid"}) {
    if (auto* id = api::find(node, {owner}))
      entry[owner] = *id;
    else if (const auto user = api::int_at(spec, {"process", "user", owner}); user > 0)
      entry[owner] = user;
  }
  replace_or_add(api::ensure_array(part, "devices"), std::move(entry),
                 [](auto& e) { return api::string_at(e, {"path"}); });
  if (found->permissions == "none" || (found->type != 'c' && found->type != 'b')) return {};
  api::ensure_array(object_in(part, "resources"), "devices")
      .push_back(json::object{{"allow", true},
                              {"type", std::string(1, found->type)},
                              {"major", found->major},
                              {"minor", found->minor},
                              {"access", found->permissions}});
  return {};
}

error_or<> add_edits(json::object& spec, const json::value* edits, const device_finder& find) {
  if (!edits) return {};
  auto each = [&](std::string_view list, auto act) {
    for (auto& entry : api::list_at(*edits, {list}))
      act(entry);
  };
  auto process = [&]() -> json::object& { return object_in(spec, "process"); }; // Other members come meanwhile.
  each("env", [&](auto& variable) { replace_or_add(api::ensure_array(process(), "env"), variable, variable_name); });
  error_or<> out;
  each("deviceNodes", [&](auto& node) {
    if (out) out = add_node(spec, node, find);
  });
  each("mounts", [&](auto& mount) {
    json::object entry{{"destination", api::string_at(mount, {"containerPath"})},
                       {"type", api::string_at(mount, {"type"}, "bind")},
                       {"source", api::string_at(mount, {"hostPath"})}};
    auto* options = api::array_at(mount, {"options"});
    if (options || entry["type"] == "bind")
      entry["options"] = options ? *options : json::array{"rbind", "rprivate", "ro"};
    add_mount(api::ensure_array(spec, "mounts"), std::move(entry));
  });
  each("hooks", [&](auto& hook) {
    json::object entry;
    for (auto* member : {"path", "args", "env", "timeout"})
      if (auto* value = api::find(hook, {member})) entry[member] = *value;
    api::ensure_array(object_in(spec, "hooks"), api::string_at(hook, {"hookName"})).push_back(std::move(entry));
  });
  each("additionalGids", [&](auto& group) {
    if (group != 0) api::ensure_array(object_in(process(), "user"), "additionalGids").push_back(group);
  });
  return out;
}

} // namespace

std::vector<std::string> requested_cdi_devices(const container_config& container) {
  std::vector<std::string> out;
  const auto add_once = [&](std::string_view name) {
    if (std::ranges::count(out, name) == 0) out.emplace_back(name);
  };
  std::ranges::for_each(container.cdi_devices, add_once);
  for (const auto& [key, names] : container.annotations)
    if (key.starts_with("cdi.k8s.io/")) std::ranges::for_each(text::split(names, ','), add_once);
  return out;
}

error_or<> add_cdi(json::object& spec, const std::vector<std::string>& names, std::span<const json::value> descriptions,
                   const device_finder& find) {
  std::vector<described> all;
  std::vector<std::string> missing;
  for (auto& name : names) {
    all.push_back(look_up(name, descriptions));
    if (!all.back().device) missing.push_back(name);
  }
  if (!missing.empty())
    return failure(fmt::format("CDI device injection failed: unresolvable CDI devices {}", fmt::join(missing, ", ")));
  std::set<const json::value*> common; // What a description says of all its devices is done once.
  for (auto& each : all) {
    if (common.insert(each.all).second)
      if (auto done = add_edits(spec, api::find(*each.all, {"containerEdits"}), find); !done) return done;
    if (auto done = add_edits(spec, api::find(*each.device, {"containerEdits"}), find); !done) return done;
  }
  return {};
}

} // namespace troupe::policies::oci
