#include "policies/framework/events/event_correlator.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/framework/outside_text.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

constexpr std::size_t remembered_max = 4096;
constexpr std::size_t messages_max = 10;
constexpr auto similar_window = std::chrono::minutes(10);
constexpr double burst = 25;
constexpr double tokens_per_second = 1.0 / 300;

std::string object_key_of(const event& e) {
  auto& o = e.about;
  return fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}", e.component, e.host, o.kind, o.ns, o.name, o.uid, o.api_version);
}

api::json::object reference_document(const object_reference& o) {
  api::json::object out;
  const corev1::object_reference_editor reference(out);
  if (!o.kind.empty()) reference.set_kind(o.kind);
  if (!o.ns.empty()) reference.set_namespace(o.ns);
  if (!o.name.empty()) reference.set_name(o.name);
  if (!o.uid.empty()) reference.set_uid(o.uid);
  if (!o.api_version.empty()) reference.set_api_version(o.api_version);
  if (!o.resource_version.empty()) reference.set_resource_version(o.resource_version);
  if (!o.field_path.empty()) reference.set_field_path(o.field_path);
  return out;
}

/// Of a new Event; the counter keeps names apart where many carry the same time.
std::string name_of(const event& e, api::time_point now, std::uint64_t number) {
  auto stamp = std::chrono::duration_cast<std::chrono::nanoseconds>(now.time_since_epoch()).count() +
               static_cast<std::int64_t>(number % 1000);
  return fmt::format("{}.{:x}", e.about.name, stamp);
}

api::json::object event_document(const event& e, const std::string& name, const std::string& message,
                                 api::time_point first, api::time_point last, std::int64_t count) {
  api::json::object source{{"component", e.component}};
  if (!e.host.empty()) corev1::event_source_editor(source).set_host(e.host);
  return {
      {"apiVersion", "v1"},
      {"kind", "Event"},
      {"metadata", {{"name", name}, {"namespace", e.about.ns.empty() ? "default" : e.about.ns}}},
      {"involvedObject", reference_document(e.about)},
      {"reason", e.reason},
      {"message", printable_excerpt(message, outside_text::bytes_max)},
      {"source", std::move(source)},
      {"firstTimestamp", api::format_time(first)},
      {"lastTimestamp", api::format_time(last)},
      {"count", count},
      {"type", e.warning ? "Warning" : "Normal"},
      {"eventTime", nullptr},
      {"reportingComponent", e.component},
      {"reportingInstance", e.host},
  };
}

} // namespace

object_reference reference_to(const api::object& object, std::string_view field_path) {
  return {std::string(object.api_version()),
          std::string(object.kind()),
          std::string(object.ns()),
          std::string(object.name()),
          std::string(object.uid()),
          std::string(metav1::object_meta(object.metadata()).resource_version()),
          std::string(field_path)};
}

api::json::object event_patch(const api::json::object& event) {
  return {{"count", event.at("count")}, {"lastTimestamp", event.at("lastTimestamp")}, {"message", event.at("message")}};
}

template <class T> T& event_correlator::recent<T>::at(const std::string& key) {
  const auto hash = std::hash<std::string>{}(key);
  auto found = index.find(hash);
  if (found != index.end()) {
    order.splice(order.begin(), order, found->second);
    return order.front().second;
  }
  if (order.size() >= remembered_max) {
    index.erase(order.back().first);
    order.pop_back();
  }
  order.emplace_front(hash, T{});
  index.emplace(hash, order.begin());
  return order.front().second;
}

bool event_correlator::allowed(const std::string& key, api::time_point now) {
  auto& b = buckets_.at(key);
  if (b.filled == api::time_point{}) {
    b.tokens = burst;
  } else if (now > b.filled) {
    auto seconds = std::chrono::duration<double>(now - b.filled).count();
    b.tokens = std::min(burst, b.tokens + seconds * tokens_per_second);
  }
  b.filled = now;
  if (b.tokens < 1) return false;
  b.tokens -= 1;
  return true;
}

bool event_correlator::combined(const std::string& key, const std::string& message, api::time_point now) {
  auto& s = similar_.at(key);
  if (now - s.last > similar_window) s.messages.clear();
  s.last = now;
  s.messages.insert(std::hash<std::string>{}(message));
  if (s.messages.size() < messages_max) return false;
  s.messages.erase(s.messages.begin());
  return true;
}

std::optional<event_write> event_correlator::observe(const event& e, api::time_point now) {
  if (is_audit(e)) return event_write{false, event_document(e, name_of(e, now, ++written_), e.message, now, now, 1)};
  // Each type has its own rate limit, so the starts of many containers do not hide their warnings.
  const auto object = object_key_of(e) + '\n' + (e.warning ? "Warning" : "Normal");
  const auto kind = object + '\n' + e.reason;
  bool many = combined(kind, e.message, now);
  auto message = many ? "(combined from similar events): " + e.message : e.message;
  auto& record = seen_.at(many ? kind : kind + '\n' + e.about.field_path + '\n' + e.message);
  event_write out;
  out.repeat = record.count > 0;
  if (!out.repeat) {
    record.name = name_of(e, now, ++written_);
    record.first = now;
  }
  ++record.count;
  // Nothing else records why the kubelet stopped a container, so a failing probe's other events must not crowd this
  // out.
  const bool explains_restart = e.reason == "Killing" || e.reason == "FailedPostStartHook";
  if (!allowed(explains_restart ? kind + e.about.field_path : object, now)) return std::nullopt;
  out.event = event_document(e, record.name, message, record.first, now, record.count);
  return out;
}

} // namespace troupe::policies::node
