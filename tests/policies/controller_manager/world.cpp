#include "world.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

api::time_point noon() { return *api::parse_time("2026-11-22T12:00:00Z"); }

json::object document(std::string_view text) {
  std::string quoted(text);
  std::ranges::replace(quoted, '\'', '"');
  return json::parse(quoted).as_object();
}

api::object_ptr object(std::string_view text) { return api::object::make(document(text)); }

std::vector<api::object_key> world::keys(const api::group_resource& type) {
  std::vector<api::object_key> out;
  for (auto& object : tables_[type]) out.push_back(object->key());
  return out;
}

api::object_ptr world::put(const api::group_resource& type, json::object body) {
  auto& metadata = api::ensure_object(body, {"metadata"});
  ++revision_;
  if (!metadata.contains("uid")) metadata["uid"] = fmt::format("uid-{}", revision_);
  if (!metadata.contains("creationTimestamp")) metadata["creationTimestamp"] = api::format_time(now);
  if (!metadata.contains("generation")) metadata["generation"] = 1;
  auto out = api::object::make(std::move(body), revision_);
  tables_[type].put(out);
  return out;
}

void world::edit(const api::group_resource& type, const api::object_key& key,
                 const std::function<void(json::object&)>& how) {
  auto body = editable(*tables_[type].find(key));
  auto before = body;
  how(body);
  if (body["spec"] != before["spec"])
    body["metadata"].as_object()["generation"] = api::int_at(body, {"metadata", "generation"}) + 1;
  put(type, std::move(body));
}

namespace {

bool has_finalizers(const json::object& body) {
  auto* all = api::array_at(body, {"metadata", "finalizers"});
  return all && !all->empty();
}

} // namespace

void world::remove(const api::group_resource& type, const api::object_key& key) {
  auto object = tables_[type].find(key);
  if (!object || !has_finalizers(object->body())) return tables_[type].erase(key);
  if (!object->deleting())
    edit(type, key, [&](json::object& body) {
      body["metadata"].as_object()["deletionTimestamp"] = api::format_time(now);
    });
}

bool world::create(const step& s, std::string& error, std::string& name) {
  if (auto failure = failures.find(s.type); failure != failures.end()) {
    error = failure->second;
    return false;
  }
  auto body = s.body;
  name = s.key.name;
  if (name.empty()) name = std::string(api::string_at(body, {"metadata", "generateName"})) + std::to_string(revision_);
  if (tables_[s.type].find({s.key.ns, name})) {
    error = "already exists";
    return s.exists_is_success;
  }
  api::ensure_object(body, {"metadata"})["name"] = name;
  put(s.type, std::move(body));
  return true;
}

bool world::update(const step& s, std::string& error) {
  auto current = tables_[s.type].find(s.key);
  auto version = api::string_at(s.body, {"metadata", "resourceVersion"});
  if (!current || version != api::string_at(current->metadata(), {"resourceVersion"})) {
    error = "conflict";
    return false;
  }
  auto body = s.body;
  auto keep = [&](std::string_view member) {
    if (auto* value = current->body().if_contains(member)) body[member] = *value;
    else body.erase(member);
  };
  if (s.subresource == "status") keep("spec");
  else keep("status");
  edit(s.type, s.key, [&](json::object& target) { target = body; });
  if (current->deleting() && has_finalizers(current->body()) && !has_finalizers(body)) tables_[s.type].erase(s.key);
  return true;
}

bool world::ask_node(const step& s, std::string& error) {
  if (lost_nodes.contains(s.node)) {
    error = "node " + s.node + " is not connected";
    return false;
  }
  if (s.what == action::make_volume) directories[s.node + "/" + s.key.name] = s.bytes;
  else directories.erase(s.node + "/" + s.key.name);
  return true;
}

void world::note(const std::optional<event>& e, std::string_view name, std::string_view error) {
  if (!e) return;
  auto text = e->message;
  for (auto& [mark, value] : {std::pair{"{name}", name}, {"{error}", error}})
    if (auto at = text.find(mark); at != text.npos) text.replace(at, std::string_view(mark).size(), value);
  events.push_back(fmt::format("{} {} {}", e->warning ? "Warning" : "Normal", e->reason, text));
}

bool world::run(const step& s, std::string& error) {
  std::string name = s.key.name;
  bool ok = true;
  switch (s.what) {
    case action::create: ok = create(s, error, name); break;
    case action::update: ok = update(s, error); break;
    case action::remove: remove(s.type, s.key); break;
    case action::remove_collection:
      for (auto& o : tables_[s.type].in_namespace(s.key.ns)) tables_[s.type].erase(o->key());
      break;
    case action::make_volume:
    case action::remove_volume: ok = ask_node(s, error); break;
    case action::confirm_allowed: break;
    case action::confirm_current:
      if (const auto there = tables_[s.type].find(s.key)) ok = std::to_string(there->revision()) == s.resource_version;
      if (!ok) error = "it has changed";
      break;
    case action::confirm_empty:
      ok = tables_[s.type].empty();
      if (!ok) error = "it is there";
      break;
    case action::confirm_gone:
      if (auto there = tables_[s.type].find(s.key); there && (s.uid.empty() || s.uid == there->uid())) {
        error = "it is there";
        ok = false;
      }
  }
  note(ok ? s.on_success : s.on_failure, name, error);
  return ok;
}

void world::run(const plan& p) {
  for (auto& e : p.events) note(e, "", "");
  std::optional<troupe::error> first_error;
  for (auto& b : p.batches) {
    for (auto& s : b) {
      std::string error;
      if (run(s, error) || first_error) continue;
      const bool exists = s.what == action::create && !failures.contains(s.type);
      first_error.emplace(exists ? error_code::already_exists : error_code::unknown, error);
    }
    if (!first_error) continue;
    std::string ignored;
    if (p.after_failure)
      for (auto& s : p.after_failure(*first_error)) run(s, ignored);
    return;
  }
}

std::string steps_of(const plan& p) {
  constexpr std::string_view words[] = {"create",      "update",        "remove",      "remove all",
                                        "make volume", "remove volume", "confirm gone", "confirm empty",
                                        "confirm allowed", "confirm current"};
  std::string out;
  for (auto& b : p.batches) {
    if (!out.empty()) out += "; ";
    for (auto& s : b) {
      if (&s != &b.front()) out += ", ";
      out += fmt::format("{} {}/{}{}{}", words[static_cast<std::size_t>(s.what)], s.type.text(), s.key.name,
                         s.subresource.empty() ? "" : " ", s.subresource);
    }
  }
  return out;
}

} // namespace troupe::policies::controllers
