#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/api/json_fields.hpp"
#include "policies/diagnostics/inspector/actor_details.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

constexpr auto actor_sample_fields = [](auto& actor, auto field) {
  field.count("id", actor.id);
  field.count("parent", actor.parent);
  field("name", actor.name);
  field.count("mailbox", actor.mailbox);
  field.count("handled", actor.handled);
  field.count("busyNs", actor.busy_ns);
  field.count("ageNs", actor.age_ns);
  field.count("p50Ns", actor.p50_ns);
  field.count("p99Ns", actor.p99_ns);
  field.count("restarts", actor.restarts);
  field.omit_empty("label", actor.label);
  field.omit_empty("roles", actor.roles);
  field.omit_empty("lastError", actor.last_error);
  field.omit_empty("paused", actor.paused);
  field.omit_empty("component", actor.component);
  field.omit_empty("slowestType", actor.slowest_type);
  field.omit_empty("waitingNs", actor.waiting_ns);
  field.omit_empty("runningNs", actor.running_ns);
  field.omit_empty("runningType", actor.running_type);
  field.omit_empty("ownThread", actor.has_own_thread);
};

constexpr auto message_timing_fields = [](auto& timing, auto field) {
  field.count("count", timing.count);
  field.count("queueP50Ns", timing.queue_p50_ns);
  field.count("queueP99Ns", timing.queue_p99_ns);
  field.count("queueMaxNs", timing.queue_max_ns);
  field.count("handlerP50Ns", timing.handler_p50_ns);
  field.count("handlerP99Ns", timing.handler_p99_ns);
  field.count("handlerMaxNs", timing.handler_max_ns);
  field.count("busyNs", timing.busy_ns);
};

constexpr auto type_timing_fields = [](auto& entry, auto field) {
  field("type", entry.type);
  message_timing_fields(entry.timing, field);
};

json::object document(const actor_sample& a) {
  auto out = api::encode_fields(a, actor_sample_fields);
  if (auto former = former_name(a.name); !former.empty()) out["alias"] = former;
  if (a.recent.count > 0) out["recent"] = api::encode_fields(a.recent, message_timing_fields);
  for (const auto& entry : a.types)
    api::ensure_array(out, "types").push_back(api::encode_fields(entry, type_timing_fields));
  return out;
}

std::uint64_t count_at(const json::value& v, std::string_view name) {
  auto n = api::int_at(v, {name});
  return n < 0 ? 0 : static_cast<std::uint64_t>(n);
}

cluster::component_set components_at(const json::value& v, std::string_view name) {
  return cluster::known_components(text::join(api::strings_at(v, {name}), ","));
}

} // namespace

json::array names_of(cluster::component_set components) {
  json::array out;
  for (const auto& info : cluster::component_table())
    if (components.has(info.id)) out.emplace_back(info.name);
  return out;
}

void add_components(const node_sample& s, json::object& to) {
  if (s.components) to["components"] = names_of(*s.components);
  if (!s.disabled.empty()) to["disabled"] = names_of(s.disabled);
}

json::object document(const node_sample& s) {
  json::object out{{"node", s.node}, {"name", s.name}};
  add_components(s, out);
  if (!s.error.empty()) {
    out["error"] = s.error;
    return out;
  }
  out["atNs"] = s.at_ns;
  out["memoryBytes"] = s.memory_bytes;
  if (s.window_ns > 0) out["windowNs"] = s.window_ns;
  json::array actors;
  for (auto& a : s.actors)
    actors.push_back(document(a));
  out["actors"] = std::move(actors);
  return out;
}

node_sample with_types(node_sample s, bool keep) {
  if (!keep)
    for (auto& actor : s.actors)
      actor.types.clear();
  return s;
}

actor_sample read_actor(const json::object& encoded) {
  auto out = api::decode_fields<actor_sample>(encoded, actor_sample_fields);
  out.recent = api::decode_fields<message_timing>(api::object_or_empty(encoded, {"recent"}), message_timing_fields);
  for (const auto& entry : api::list_at(encoded, {"types"}))
    out.types.push_back(api::decode_fields<type_timing>(entry, type_timing_fields));
  return out;
}

json::object actor_sample_codec::write(const actor_sample& actor) { return document(actor); }

actor_sample actor_sample_codec::read(const json::object& parent, std::string_view key) {
  return read_actor(api::object_or_empty(parent, {key}));
}

node_sample read_node(const json::value& v) {
  node_sample s;
  s.node = count_at(v, "node");
  s.name = api::string_at(v, {"name"});
  s.error = api::string_at(v, {"error"});
  s.at_ns = api::int_at(v, {"atNs"});
  s.memory_bytes = count_at(v, "memoryBytes");
  s.window_ns = count_at(v, "windowNs");
  if (api::array_at(v, {"components"})) s.components = components_at(v, "components");
  s.disabled = components_at(v, "disabled");
  for (auto& a : api::list_at(v, {"actors"}))
    s.actors.push_back(read_actor(api::object_or_empty(a, {})));
  return s;
}

std::vector<node_sample> read_nodes(const json::object& o) {
  std::vector<node_sample> out;
  for (auto& n : api::list_at(o, {"nodes"}))
    out.push_back(read_node(n));
  return out;
}

void hide_inspectors(node_sample& s) {
  std::set<std::uint64_t> hidden;
  auto hide = [&](const actor_sample& a) { return a.name == "inspector" || hidden.contains(a.parent); };
  // A parent is older than its children, so its id is lower: one pass in this order finds all generations.
  std::sort(s.actors.begin(), s.actors.end(), [](auto& a, auto& b) { return a.id < b.id; });
  for (auto& a : s.actors)
    if (hide(a)) hidden.insert(a.id);
  std::erase_if(s.actors, [&](auto& a) { return hidden.contains(a.id); });
}

namespace {

/// Returns the IDs of the best matches on one node.
std::vector<std::uint64_t> ids_named(const node_sample& node, const std::string& name) {
  std::vector<std::uint64_t> by_label, by_role, by_kind;
  for (const auto& actor : node.actors) {
    if (actor.label == name) by_label.push_back(actor.id);
    if (std::ranges::count(actor.roles, name) > 0) by_role.push_back(actor.id);
    if (actor.name == name) by_kind.push_back(actor.id);
  }
  if (!by_label.empty()) return by_label;
  return by_role.empty() ? by_kind : by_role;
}

std::string ambiguity_error(std::string_view name, const std::vector<actor_address>& matches) {
  constexpr std::size_t listed_max = 5;
  std::vector<std::string> listed;
  for (std::size_t i = 0; i < std::min(matches.size(), listed_max); ++i)
    listed.push_back(fmt::format("{} on {}", matches[i].id, matches[i].node));
  if (matches.size() > listed_max) listed.emplace_back("...");
  return fmt::format("{} actors are named \"{}\" ({}); select one {}", matches.size(), name, text::join(listed, ", "),
                     matches.front().node == matches.back().node ? "by its ID" : "with --node");
}

} // namespace

error_or<actor_address> find_actor(const std::vector<node_sample>& nodes, std::string_view name) {
  if (name.empty()) return failure("the name of the actor is empty");
  std::vector<actor_address> matches;
  for (const auto& node : nodes) {
    if (!node.error.empty())
      return failure(fmt::format("cannot search node {}: {}{}", node.name, node.error,
                                 nodes.size() > 1 ? "; select another node with --node" : ""));
    for (const auto id : ids_named(node, current_name(name)))
      matches.push_back({node.name, id});
  }
  if (matches.empty())
    return failure(fmt::format("no actor is named \"{}\"; 'troupe inspect tree -o wide' lists all", name));
  if (matches.size() > 1) return tl::make_unexpected(ambiguity_error(name, matches));
  return matches.front();
}

} // namespace troupe::policies::inspection
