#include "actors/controller_manager/remote_objects.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/controller/controller.hpp"
#include "actors/framework/controller/steps.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/framework/health/problems/api_service_list_failing.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::controller {

namespace {

constexpr std::chrono::seconds remote_poll_period{30}, remote_first_retry{1}, remote_call_timeout{15};
constexpr std::size_t remote_pages_max = 2000, remote_bytes_max = 32 << 20;

apiserver::user collector_user() { return apiserver::component("system:kube-controller-manager"); }

apiserver::resource_path remote_path(const controllers::remote_type& type) {
  return {type.resource.group, type.version, type.resource.resource};
}

request_error remote_error(const api::group_resource& type, std::string_view message) {
  return request_error(make_error(errc::unavailable, fmt::format("{}: {}", type.text(), message)));
}

apiserver::call_ptr remote_page(const controllers::remote_type& type, const api::object* owner,
                                const std::string& token) {
  auto request = *apiserver::list(collector_user(), remote_path(type), owner ? owner->ns() : "");
  request.query = {{"limit", "250"}, {"continue", token}, {"includeObject", "Metadata"}};
  return share(std::move(request));
}

bool names_owner(const api::object& object, std::string_view uid) {
  return std::ranges::any_of(api::list_at(object.metadata(), {"ownerReferences"}),
                             [&](const auto& reference) { return api::string_at(reference, {"uid"}) == uid; });
}

bool belongs_in_graph(const controllers::owner_graph& graph, const api::object& object) {
  return object.deleting() || object.metadata().contains("ownerReferences") || graph.has_dependents(object.uid());
}

} // namespace

remote_objects::remote_objects(actor_core& self, health::reporter problems, const apiserver::apiserver_actor& server,
                               const controllers::owner_graph& graph, callbacks collector)
    : self_(self), problems_(std::move(problems)), server_(server), graph_(graph), collector_(std::move(collector)) {}

void remote_objects::set_types(const policies::schema::registry& types) {
  if (!types.complete()) return;
  controllers::remote_types known;
  for (const auto& [name, from] : sources_)
    known.emplace(name, from->type);
  const auto wanted = controllers::collectable_remote_types(types, known);
  for (const auto& [name, type] : known) {
    if (wanted.contains(name) && wanted.at(name) == type) continue;
    const auto from = sources_.extract(name).mapped();
    replace(*from, {});
    from->removed = true;
    problems_.clear(health::api_service_list_failing, name.text());
  }
  for (const auto& [name, type] : wanted) {
    if (sources_.contains(name)) continue;
    const auto from = sources_[name] = std::make_shared<source>();
    from->type = type;
    start_task(poll(from));
  }
}

std::optional<api::group_resource> remote_objects::type_of(const controllers::owner_reference& owner,
                                                           std::string_view ns) const {
  const auto group = api::group_version_kind::parse(owner.api_version, owner.kind).group;
  for (const auto& [name, from] : sources_)
    if (name.group == group && from->type.kind == owner.kind && !(from->type.namespaced && ns.empty())) return name;
  return std::nullopt;
}

remote_objects::source_ptr remote_objects::source_of(const api::group_resource& type) const {
  if (!has_type(type)) throw remote_error(type, "the resource is not served");
  return sources_.at(type);
}

apiserver::pending_reply remote_objects::send(const source& from, apiserver::call_ptr request) const {
  if (!server_ || from.removed) throw remote_error(from.type.resource, "no API server serves the resource");
  return apiserver::client(self_, server_, remote_call_timeout).execute(std::move(request));
}

void remote_objects::put(source& from, const api::object_ptr& object) const {
  if (from.removed) return;
  if (const auto old = from.objects.find(object->key()); old && old->uid() != object->uid()) erase(from, old->key());
  // Some API services present another object under its UID. That object keeps its place in the graph.
  const auto* node = graph_.find(object->uid());
  if (node && (node->type != from.type.resource || node->object->key() != object->key())) return;
  if (node && text::equal_json(node->object->metadata(), object->metadata())) return;
  from.objects.put(object);
  collector_.put(from.type.resource, object);
}

void remote_objects::erase(source& from, const api::object_key& key) const {
  const auto object = from.objects.find(key);
  if (!object) return;
  from.objects.erase(key);
  if (const auto* node = graph_.find(object->uid()); node && node->object == object) collector_.remove(*object);
}

void remote_objects::replace(source& from, const api::object_table& objects) const {
  const auto previous = from.objects;
  for (const auto& object : previous)
    if (!objects.find(object->key())) erase(from, object->key());
  for (const auto& object : objects)
    put(from, object);
}

task<> remote_objects::poll(source_ptr from) {
  const auto subject = from->type.resource.text();
  policies::queueing::backoff retries(remote_first_retry, remote_poll_period);
  while (!from->removed) {
    const bool was_available = from->available;
    try {
      const auto objects = co_await list(from, nullptr);
      if (from->removed) co_return;
      replace(*from, objects);
      from->available = true;
      problems_.clear(health::api_service_list_failing, subject);
    } catch (const request_error& error) {
      if (from->removed) co_return;
      from->available = false;
      problems_.raise(health::api_service_list_failing, subject,
                      "the garbage collector cannot list " + user_text(error.cause()), failure_grace);
    }
    if (from->available) collector_.listed(!was_available);
    if (from->available) retries.reset();
    const auto delay = from->available ? policies::queueing::duration(remote_poll_period) : retries.next();
    co_await wait_for(self_, delay);
  }
}

task<api::object_table> remote_objects::list(source_ptr from, api::object_ptr owner) {
  const auto& name = from->type.resource;
  api::object_table out;
  std::string token;
  std::size_t bytes = 0;
  for (std::size_t pages = 0; pages < remote_pages_max; ++pages) {
    const auto request = remote_page(from->type, owner.get(), token);
    const auto page = co_await send(*from, request);
    if (!page->ok() || !page->object) throw remote_error(name, page->message());
    for (const auto& item : page->items) {
      // Without a UID, an object cannot be an owner, and a deletion could hit its successor.
      if (item->uid().empty() || item->name().empty()) continue;
      if (owner ? !names_owner(*item, owner->uid()) : !belongs_in_graph(graph_, *item)) continue;
      auto object = controllers::ownership_metadata(from->type, *item);
      bytes += object->text_bytes();
      if (bytes > remote_bytes_max)
        throw remote_error(name, fmt::format("the metadata is larger than {} MiB", remote_bytes_max >> 20));
      out.put(std::move(object));
    }
    token = api::string_at(page->object->metadata(), {"continue"});
    if (token.empty()) co_return out;
  }
  throw remote_error(name, fmt::format("the list has more than {} pages", remote_pages_max));
}

task<api::object_ptr> remote_objects::refresh(source_ptr from, api::object_key key) {
  const auto request = apiserver::get(collector_user(), remote_path(from->type), key);
  const auto reply = co_await send(*from, request);
  // A 404 for the whole resource, as after the deletion of its APIService, says nothing about the object.
  if (reply->code == 404 && reply->message() != api::unknown_resource().message) {
    erase(*from, key);
    co_return nullptr;
  }
  if (!reply->ok() || !reply->object) throw remote_error(from->type.resource, reply->message());
  if (reply->object->uid().empty() || reply->object->key() != key)
    throw remote_error(from->type.resource, "the response lacks the UID or name of " + key.text());
  auto object = controllers::ownership_metadata(from->type, *reply->object);
  put(*from, object);
  co_return object;
}

task<bool> remote_objects::load_owner(api::group_resource type, controllers::owner_reference owner, std::string ns) {
  const auto from = source_of(type);
  if (!from->type.namespaced) ns.clear();
  const api::object_key key{ns, owner.name};
  const auto object = co_await refresh(from, key);
  if (!object || object->uid() != owner.uid) co_return false;
  const auto* node = graph_.find(owner.uid);
  if (!node || node->object->kind() != owner.kind || node->object->key() != key)
    throw remote_error(type, "another object has the UID of the owner " + owner.name);
  co_return true;
}

task<std::set<std::string>> remote_objects::load_dependents(api::object_ptr owner) {
  const bool orphans = controllers::metadata_of(*owner).finalizers().contains("orphan");
  std::vector<source_ptr> candidates;
  for (const auto& each : sources_)
    if ((each.second->type.namespaced || owner->ns().empty()) && (orphans || each.second->available))
      candidates.push_back(each.second);
  std::set<std::string> uids;
  for (const auto& from : candidates) {
    const auto dependents = co_await list(from, owner);
    for (const auto& object : dependents) {
      put(*from, object);
      if (const auto* node = graph_.find(object->uid()); node && names_owner(*node->object, owner->uid()))
        uids.emplace(object->uid());
    }
  }
  co_return uids;
}

task<> remote_objects::execute(policies::schema::registry_ptr types, controllers::step step) {
  const auto from = source_of(step.type);
  step.version = from->type.version;
  step.metadata_only = step.what == controllers::action::update;
  if (step.what == controllers::action::remove) {
    // Not every API service checks the preconditions of a deletion.
    const auto planned = from->objects.find(step.key);
    const auto current = co_await refresh(from, step.key);
    if (!current) co_return;
    if (!planned || current->uid() != step.uid || !text::equal_json(current->metadata(), planned->metadata()))
      throw remote_error(step.type, "the object has changed since it was listed");
    step.resource_version = api::string_at(current->metadata(), {"resourceVersion"});
  }
  const auto request = call_of(*types, step);
  const auto reply = co_await send(*from, request);
  const auto remaining = co_await refresh(from, step.key);
  if (remaining && !reply->ok()) throw remote_error(step.type, reply->message());
}

} // namespace troupe::actors::controller
