#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/trace.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/diagnostics/inspector/actor_control.hpp"
#include "policies/diagnostics/inspector/actor_names.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::inspector {

namespace {

/// Returns null unless the element is a `shared<T>` that has a value.
template <class T> const T* shared_element(const std::type_info& type, const void* element) {
  if (type != typeid(shared<T>)) return nullptr;
  const auto& value = *static_cast<const shared<T>*>(element);
  return value ? &*value : nullptr;
}

void report_object(const object_handle& object, const object_sink& found) {
  if (object) found(object->ns(), object->name());
}

/// A deleted object has only its previous version.
void report_object(const object_handle& before, const object_handle& after, const object_sink& found) {
  report_object(after ? after : before, found);
}

void read_traced_objects(const std::type_info& type, const void* element, const object_sink& found) {
  if (const auto* update = shared_element<informer::update>(type, element)) {
    for (const auto& change : update->changes)
      report_object(change.before, change.after, found);
  } else if (const auto* batch = shared_element<watch_cache::event_batch>(type, element)) {
    for (const auto& event : batch->events)
      if (event) report_object(event->before, event->after, found);
  } else if (const auto* call = shared_element<apiserver::call>(type, element)) {
    if (!call->name.empty()) return found(call->ns, call->name);
    report_object(call->object, found);
  } else if (const auto* reply = shared_element<apiserver::reply>(type, element)) {
    if (reply->ok()) report_object(reply->object, found);
    for (const auto& item : reply->items)
      report_object(item, found);
  }
}

/// Names the senders and receivers of messages.
class party_names {
public:
  party_names(const inspection::node_sample& local, const peer_table& peers) {
    for (const auto& actor : local.actors)
      actors_[actor.id] = {actor.id, actor.shown_name(), actor.roles.empty() ? "" : actor.roles.front()};
    for (const auto& [id, peer] : peers.nodes())
      if (peer.handle) nodes_[caf::to_string(peer.handle.node())] = peer.name;
  }

  /// `process` is empty for this one. An actor that has exited or runs elsewhere is known only by its kind.
  [[nodiscard]] inspection::message_party find(std::uint64_t id, const std::string& kind,
                                               const std::string& process) const {
    if (!process.empty()) {
      const auto node = nodes_.find(process);
      return {.id = id, .name = kind, .node = node == nodes_.end() ? "another" : node->second};
    }
    const auto actor = actors_.find(id);
    return actor == actors_.end() ? inspection::message_party{id, kind} : actor->second;
  }

private:
  std::map<std::uint64_t, inspection::message_party> actors_;
  std::map<std::string, std::string> nodes_; ///< By the CAF ID of the process
};

const char* message_kind_name(char kind) {
  if (kind == 'q') return "request";
  return kind == 'a' ? "answer" : "message";
}

inspection::message_record record_of(const traced_message& message, const party_names& names) {
  return {.at_ns = message.at.time_since_epoch().count(),
          .receiver = names.find(message.receiver, message.receiver_kind, {}),
          .sender = names.find(message.sender, message.sender_kind, message.sender_node),
          .type = message.type,
          .kind = message_kind_name(message.kind),
          .objects = message.objects,
          .elements = message.elements,
          .bytes = message.bytes,
          .waited_ns = message.waited_ns,
          .handled_ns = message.handled_ns};
}

trace_filter filter_of(const inspection::trace_query& query, self_pointer self, const local_actors& local) {
  trace_filter out;
  out.hidden.insert(self->id());
  out.type = inspection::current_name(query.type);
  out.object = query.object;
  const auto actor = query.actor.value_or(0);
  out.every_actor = actor == 0 && query.role.empty();
  if (!query.role.empty())
    out.actors = inspection::actors_matching(local.sample(true).actors, inspection::current_name(query.role));
  if (actor != 0 && living_actor(self, actor)) out.actors.insert(actor);
  return out;
}

} // namespace

message_tracer::~message_tracer() {
  for (const auto& [session, open] : traces_)
    end_trace(open.number);
}

inspection::message_report message_tracer::trace(const inspection::trace_query& query, const std::string& user) {
  if (query.session.empty()) return {.error = "a trace requires a session name"};
  auto open = traces_.find(query.session);
  if (query.end) {
    if (open != traces_.end()) expire(query.session, open->second.polls);
    return {};
  }
  auto filter = filter_of(query, self_, local_);
  inspection::message_report out;
  if (!filter.every_actor) out.receivers = filter.actors.size();
  if (open == traces_.end()) {
    set_object_reader(read_traced_objects);
    const auto rate = inspection::trace_rate(query.limit.value_or(0), trace_rate_max);
    const auto number = begin_trace(self_->system(), std::move(filter), rate);
    if (!number) {
      out.error = fmt::format("too many active traces (the limit is {})", traces_max);
      return out;
    }
    open = traces_.emplace(query.session, open_trace{*number}).first;
    spdlog::warn("inspector: trace limit={} by=\"{}\"", rate, user);
    out.done = fmt::format("tracing up to {} messages per second", rate);
  } else if (!filter.every_actor) {
    aim_trace(open->second.number, std::move(filter)); // The actors that have a role can change.
  }
  const auto polls = ++open->second.polls;
  self_->after("expire_trace", config_.trace_lease, [this, session = query.session, polls] { expire(session, polls); });
  const auto found = take_trace(open->second.number);
  add_messages(found.messages, out);
  out.dropped = found.dropped;
  out.unseen = found.unseen;
  return out;
}

void message_tracer::expire(const std::string& session, std::uint64_t polls) {
  const auto open = traces_.find(session);
  if (open == traces_.end() || open->second.polls != polls) return;
  end_trace(open->second.number);
  traces_.erase(open);
}

inspection::message_report message_tracer::drain_actor(const inspection::drain_query& query,
                                                       const std::string& user) const {
  const auto id = query.id;
  if (const auto allowed = local_.check_pausable(id); !allowed) return {.error = allowed.error().message()};
  const auto target = living_actor(self_, id);
  if (query.end) {
    (void)wake(target); // The drain may have ended by itself.
    return {};
  }
  set_object_reader(read_traced_objects);
  const auto found = drain(target, config_.drain_lease);
  if (!found) return {.error = fmt::format("actor {} has exited", id)};
  inspection::message_report out{.over = found->over};
  if (found->begun) {
    spdlog::warn("inspector: drain actor={} by=\"{}\"", id, user);
    out.done = fmt::format("removing messages from the mailbox of actor {}", id);
  }
  if (found->over) {
    spdlog::warn("inspector: drained actor={} messages={} refused={}", id, found->all, found->refused);
    out.done =
        fmt::format("{} messages were removed from the mailbox of actor {}; the senders of {} requests were notified",
                    found->all, id, found->refused);
  }
  add_messages(found->messages, out);
  for (auto& message : out.messages)
    message.handled_ns.reset();
  return out;
}

void message_tracer::add_messages(const std::vector<traced_message>& found, inspection::message_report& report) const {
  if (!found.empty()) { // A sample is costly, and most polls find no messages.
    const party_names names(local_.sample(true), peers_);
    for (const auto& message : found)
      report.messages.push_back(record_of(message, names));
  }
  report.now_ns = std::chrono::steady_clock::now().time_since_epoch().count();
}

} // namespace troupe::actors::inspector
