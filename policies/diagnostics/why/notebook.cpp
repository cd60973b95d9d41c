#include "policies/diagnostics/why/notebook.hpp"
#include "policies/diagnostics/inspector/placement.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

reading definitions() { return {find_type("customresourcedefinitions"), {}, {}, {}, {}}; }

/// Fills in only the names. The version is empty if none is served.
schema::descriptor type_defined_by(const json::object& definition) {
  schema::descriptor out;
  out.gvk.group = out.resource.group = api::string_at(definition, {"spec", "group"});
  out.gvk.kind = api::string_at(definition, {"spec", "names", "kind"});
  out.resource.resource = api::string_at(definition, {"spec", "names", "plural"});
  out.singular = api::string_at(definition, {"spec", "names", "singular"});
  out.namespaced = api::string_at(definition, {"spec", "scope"}) == "Namespaced";
  for (const auto name : api::string_list(api::find(definition, {"spec", "names", "shortNames"})))
    out.short_names.emplace_back(name);
  // The storage version needs no conversion webhook.
  for (const auto version : api::list_view<api::view>(api::find(definition, {"spec", "versions"})))
    if (api::bool_at(version.document(), {"served"}) &&
        (out.gvk.version.empty() || api::bool_at(version.document(), {"storage"})))
      out.gvk.version = api::string_at(version.document(), {"name"});
  return out;
}

} // namespace

std::map<std::string, std::string> query_of(const reading& r) {
  std::map<std::string, std::string> out;
  if (!r.labels.empty()) out["labelSelector"] = r.labels;
  if (!r.fields.empty()) out["fieldSelector"] = r.fields;
  if (r.limit > 0) out["limit"] = std::to_string(r.limit);
  return out;
}

reading events_about(std::string ns, std::string_view uid) {
  return {find_type("events"), std::move(ns), {}, {}, fmt::format("involvedObject.uid={}", uid)};
}

reading named_anywhere(const schema::descriptor* type, std::string_view name) {
  return {type, {}, {}, {}, fmt::format("metadata.name={}", name)};
}

void notebook::learn(const reading& r, read_answer a) {
  if (a) {
    const auto& gvk = r.type->gvk;
    for (auto& item : *a) { // The items of a built-in list have neither field.
      item["kind"] = gvk.kind;
      item["apiVersion"] = gvk.group.empty() ? gvk.version : gvk.group + "/" + gvk.version;
    }
    if (r.prefetch) index(r, *a);
    if (r == definitions())
      for (const auto& definition : *a)
        custom_types_.push_back(type_defined_by(definition));
  }
  answers_.emplace(r, std::move(a));
}

void notebook::index(const reading& list, const std::vector<json::object>& items) {
  std::map<reading, std::vector<json::object>> parts;
  for (const auto& item : items) {
    const std::string ns(api::object_view(item).ns());
    if (list.type->gvk.kind == "Event") {
      parts[events_about(ns, corev1::event(item).involved_object().uid())].push_back(item);
    } else {
      parts[{list.type, ns, {}, {}, {}}].push_back(item);
      parts[{list.type, ns, std::string(api::object_view(item).name()), {}, {}}].push_back(item);
    }
  }
  for (auto& [key, objects] : parts)
    answers_.emplace(key, std::move(objects));
}

const read_answer* notebook::from_prefetched(const reading& r) {
  auto all = answers_.find({r.type, r.ns, {}, {}, {}, 0, true});
  if (all == answers_.end()) all = answers_.find({r.type, {}, {}, {}, {}, 0, true});
  if (all == answers_.end()) return nullptr;
  if (!all->second) return &all->second;
  if (!r.fields.empty() && !r.fields.starts_with("metadata.name=") && r.type->gvk.kind != "Event") return nullptr;
  read_answer answer;
  const auto source = r.ns.empty() ? all : answers_.find({r.type, r.ns, {}, {}, {}});
  if (!r.name.empty()) {
    answer = tl::make_unexpected(read_error{404, fmt::format("{} not found", r.name)});
  } else if (source != answers_.end() && source->second) {
    if (r.labels.empty() && r.fields.empty()) return &source->second;
    const auto selector = api::label_selector::parse(r.labels).value_or(api::label_selector::nothing());
    std::ranges::copy_if(*source->second, std::back_inserter(*answer), [&](api::object_view item) {
      return selector.matches(item.labels()) && (r.fields.empty() || r == named_anywhere(r.type, item.name()));
    });
  }
  return &answers_.emplace(r, std::move(answer)).first->second;
}

void notebook::learn(std::optional<std::vector<node_sample>> nodes) {
  actors_requested_ = true;
  nodes_ = std::move(nodes);
}

const read_answer* notebook::find(const reading& r) {
  auto at = answers_.find(r);
  if (at != answers_.end()) return &at->second;
  if (const auto* found = from_prefetched(r)) return found;
  if (std::find(gaps_.reads.begin(), gaps_.reads.end(), r) == gaps_.reads.end()) gaps_.reads.push_back(r);
  return nullptr;
}

std::vector<json::object> notebook::owned(const reading& list, std::string_view uid) {
  const auto* items = find(list);
  if (!items || !*items) return {};
  const auto [index, is_new] = by_owner_.try_emplace(list);
  if (is_new)
    for (const auto& item : **items)
      for (const auto owner : metav1::object_meta(api::find(item, {"metadata"})).owner_references())
        index->second.emplace(owner.uid(), &item);
  std::vector<json::object> out;
  for (auto [at, end] = index->second.equal_range(uid); at != end; ++at)
    out.push_back(*at->second);
  return out;
}

tl::expected<std::vector<const schema::descriptor*>, read_error> notebook::custom_types() {
  if (const auto* found = find(definitions()); found && !*found) return tl::make_unexpected(found->error());
  std::vector<const schema::descriptor*> out;
  for (const auto& each : custom_types_)
    if (!each.gvk.version.empty()) out.push_back(&each);
  return out;
}

const schema::descriptor* notebook::type(std::string_view name) {
  if (const auto* builtin = find_type(name)) return builtin;
  for (const auto* each : custom_types().value_or(std::vector<const schema::descriptor*>()))
    if (is_called(*each, name)) return each;
  return nullptr;
}

const node_response* notebook::query(const node_query& wanted) {
  if (const auto known = from_nodes_.find(wanted); known != from_nodes_.end()) return &known->second;
  gaps_.queries.insert(wanted);
  return nullptr;
}

std::optional<bool> notebook::runs(const std::string& label) {
  if (!actors_requested_) gaps_.actors = true;
  if (!nodes_) return std::nullopt;
  std::optional<bool> out = false;
  for (const auto& node : *nodes_) {
    if (std::ranges::find(node.actors, label, &actor_sample::label) != node.actors.end()) return true;
    const bool may_run = !node.components || node.components->has(cluster::component::controller_manager);
    if (may_run && !node.error.empty()) out.reset();
  }
  return out;
}

std::optional<conclusion> notebook::outage(const json::object& object) {
  const auto awaited = awaited_component(object);
  if (!awaited) return std::nullopt;
  if (!actors_requested_) gaps_.actors = true;
  return nodes_ ? outage_of(*awaited, object, *nodes_) : std::nullopt;
}

} // namespace troupe::policies::inspection
