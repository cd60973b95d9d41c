#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// Traces of messages: each is begun, emptied and kept alive by the same question.
namespace troupe::actors::inspector {

namespace {

constexpr std::int64_t default_rate = 1'000;

/// Returns null unless the element is a `shared<T>` that has a value.
template <class T> const T* shared_element(const std::type_info& type, const void* element) {
  if (type != typeid(shared<T>)) return nullptr;
  const auto& value = *static_cast<const shared<T>*>(element);
  return value ? &*value : nullptr;
}

void one(const object_handle& o, const object_sink& found) {
  if (o) found(o->ns(), o->name());
}
/// The object as it is, or as it was last.
void one(const object_handle& before, const object_handle& after, const object_sink& found) {
  one(after ? after : before, found);
}

void read_traced_objects(const std::type_info& type, const void* element, const object_sink& found) {
  if (const auto* update = shared_element<informer::update>(type, element)) {
    for (const auto& change : update->changes)
      one(change.before, change.after, found);
  } else if (const auto* batch = shared_element<watch_cache::event_batch>(type, element)) {
    for (const auto& event : batch->events)
      if (event) one(event->before, event->after, found);
  } else if (const auto* call = shared_element<apiserver::call>(type, element)) {
    if (!call->name.empty()) return found(call->ns, call->name);
    one(call->object, found);
  } else if (const auto* reply = shared_element<apiserver::reply>(type, element)) {
    if (reply->ok()) one(reply->object, found);
    for (const auto& item : reply->items)
      one(item, found);
  }
}

/// Names of actors of this process by their ids.
struct actor_names {
  std::map<std::uint64_t, const policies::inspection::actor_sample*> all;

  explicit actor_names(const policies::inspection::node_sample& s) {
    for (auto& a : s.actors) all[a.id] = &a;
  }
  json::object of(std::uint64_t id, const std::string& kind) const {
    json::object out{{"id", id}};
    auto found = all.find(id);
    out["name"] = found == all.end() ? kind : found->second->shown_name();
    if (found != all.end() && !found->second->roles.empty()) out["role"] = found->second->roles.front();
    return out;
  }
};

json::object describe(const traced_message& m, const actor_names& names,
                      const std::map<std::string, std::string>& nodes) {
  json::object out;
  out.reserve(10);
  out["atNs"] = m.at.time_since_epoch().count();
  out["receiver"] = names.of(m.receiver, m.receiver_kind);
  if (m.sender_node.empty()) {
    out["sender"] = names.of(m.sender, m.sender_kind);
  } else {
    const auto node = nodes.find(m.sender_node);
    const std::string node_name = node == nodes.end() ? "another" : node->second;
    out["sender"] = json::object{{"id", m.sender}, {"name", m.sender_kind}, {"node", node_name}};
  }
  out["type"] = m.type;
  out["kind"] = m.kind == 'q' ? "request" : m.kind == 'a' ? "answer" : "message";
  if (!m.objects.empty()) out["objects"] = json::array(m.objects.begin(), m.objects.end());
  if (m.elements > 0) out["elements"] = m.elements;
  if (m.bytes > 0) out["bytes"] = m.bytes;
  if (m.waited_ns) out["waitedNs"] = *m.waited_ns;
  out["handledNs"] = m.handled_ns;
  return out;
}

trace_filter filter_of(const json::object& question, self_pointer self, const local_actors& local) {
  trace_filter out;
  out.hidden.insert(self->id());
  out.type = policies::inspection::current_name(api::string_at(question, {"type"}));
  out.object = api::string_at(question, {"object"});
  auto role = policies::inspection::current_name(api::string_at(question, {"role"}));
  auto actor = static_cast<std::uint64_t>(api::int_at(question, {"actor"}));
  if (actor == 0 && role.empty()) return out;
  out.every_actor = false;
  if (actor != 0 && living_actor(self, actor)) out.actors.insert(actor);
  if (role.empty()) return out;
  for (auto& a : local.sample(true).actors)
    if (a.name == role || a.label == role || std::find(a.roles.begin(), a.roles.end(), role) != a.roles.end())
      out.actors.insert(a.id);
  return out;
}

} // namespace

message_tracer::~message_tracer() {
  for (auto& [session, t] : traces_) end_trace(t.number);
}

json::object message_tracer::trace(const json::object& question) {
  json::object out;
  std::string session(api::string_at(question, {"session"}));
  if (session.empty()) return error_result("a trace requires a session name");
  auto t = traces_.find(session);
  auto filter = filter_of(question, self_, local_);
  if (api::bool_at(question, {"end"})) {
    if (t != traces_.end()) end_trace(t->second.number);
    traces_.erase(session);
    return out;
  }
  if (!filter.every_actor) out["receivers"] = filter.actors.size();
  if (t == traces_.end()) {
    set_object_reader(read_traced_objects);
    auto rate = api::int_at(question, {"limit"});
    if (rate <= 0) rate = default_rate;
    rate = std::min<std::int64_t>(rate, trace_rate_max);
    auto number = begin_trace(self_->system(), std::move(filter), static_cast<std::uint32_t>(rate));
    if (!number)
      return merged(std::move(out), error_result(fmt::format("too many active traces (the limit is {})", traces_max)));
    t = traces_.emplace(session, open_trace{*number}).first;
    spdlog::warn("inspector: trace limit={} by=\"{}\"", rate, api::string_at(question, {"by"}));
    out["done"] = fmt::format("tracing up to {} messages per second", rate);
  } else if (!filter.every_actor) {
    aim_trace(t->second.number, std::move(filter)); // Actors of a role come and go.
  }
  const auto polls = ++t->second.polls;
  self_->after("expire_trace", config_.trace_lease, [this, session, polls] { expire(session, polls); });
  auto found = take_trace(t->second.number);
  add_messages(found.messages, out);
  out["dropped"] = found.dropped;
  out["unseen"] = found.unseen;
  return out;
}

void message_tracer::add_messages(const std::vector<traced_message>& found, json::object& to) const {
  std::map<std::string, std::string> others;
  for (auto& [id, peer] : peers_.nodes())
    if (peer.handle) others[caf::to_string(peer.handle.node())] = peer.name;
  policies::inspection::node_sample living;
  if (!found.empty()) living = local_.sample(true);
  actor_names names(living);
  json::array messages;
  messages.reserve(found.size());
  for (auto& m : found) messages.push_back(describe(m, names, others));
  to["nowNs"] = std::chrono::steady_clock::now().time_since_epoch().count();
  to["messages"] = std::move(messages);
}

json::object message_tracer::drain_actor(std::uint64_t id, bool end, const std::string& by) const {
  json::object out;
  if (const auto allowed = local_.check_pausable(id); !allowed) return error_result(allowed.error().message());
  auto target = living_actor(self_, id);
  if (end) {
    (void)wake(target);
    return out;
  }
  set_object_reader(read_traced_objects);
  auto found = drain(target, config_.drain_lease);
  if (!found) return error_result(fmt::format("actor {} has exited", id));
  if (found->begun) {
    spdlog::warn("inspector: drain actor={} by=\"{}\"", id, by);
    out["done"] = fmt::format("removing messages from the mailbox of actor {}", id);
  }
  if (found->over) {
    spdlog::warn("inspector: drained actor={} messages={} refused={}", id, found->all, found->refused);
    out["done"] =
        fmt::format("{} messages were removed from the mailbox of actor {}; the senders of {} requests were notified",
                    found->all, id, found->refused);
  }
  add_messages(found->messages, out);
  for (auto& m : out["messages"].get_array()) m.get_object().erase("handledNs");
  out["over"] = found->over;
  return out;
}

void message_tracer::expire(const std::string& session, std::uint64_t polls) {
  auto t = traces_.find(session);
  if (t == traces_.end() || t->second.polls != polls) return;
  end_trace(t->second.number);
  traces_.erase(t);
}

} // namespace troupe::actors::inspector
