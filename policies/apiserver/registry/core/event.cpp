#include "policies/api/schema/equality.hpp"
#include "policies/api/views/events_v1.hpp"
#include "policies/apiserver/fields/events_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::kinds {

namespace {

/// The two groups spell the members of an event differently; complaints use the older names but for one.
struct spelling {
  std::string_view about, message, controller;
};

constexpr spelling core{"involvedObject", "message", "reportingComponent"},
    newer{"regarding", "note", "reportingController"};

void check_bounded(report& out, const json::object& body, std::string_view name, std::string_view field,
                   std::size_t characters_max, bool required) {
  auto value = api::string_at(body, {name});
  if (required && value.empty()) out.required(field_path(field));
  if (value.size() > characters_max)
    out.invalid(field_path(field), std::string_view(), fmt::format("can have at most {} characters", characters_max));
}

void check_common(report& out, const json::object& body, const spelling& names) {
  constexpr field_path space("involvedObject.namespace");
  auto about = api::string_at(body, {names.about, "namespace"}), ns = eventsv1::event(body).ns();
  constexpr std::string_view why = "does not match event.namespace";
  if (absent(body, "eventTime")) {
    if (about.empty() ? ns != "default" && !ns.empty() : ns != about) out.invalid(space, about, why);
  } else {
    if (about.empty() && ns != "default" && ns != "kube-system") out.invalid(space, about, why);
    auto controller = api::string_at(body, {names.controller});
    if (controller.empty()) out.required(field_path(names.controller));
    out.invalid(field_path(names.controller), controller, is_qualified_name(controller));
    constexpr std::size_t short_max = 128, note_max = 1024;
    check_bounded(out, body, "reportingInstance", "reportingInstance", short_max, true);
    check_bounded(out, body, "action", "action", short_max, true);
    check_bounded(out, body, "reason", "reason", short_max, true);
    check_bounded(out, body, names.message, "message", note_max, false);
  }
  out.invalid(field_path("namespace"), ns, is_dns_subdomain(ns));
}

void check_series(report& out, const json::object& body) {
  const auto series = eventsv1::event_field(body).series();
  if (!series) return;
  if (*series.count() < 2) out.invalid(series.count(), std::string_view(), "should be at least 2");
  if (!series.last_observed_time().is_set()) out.required(series.last_observed_time());
}

void check_event(report& out, const json::object& body) { check_common(out, body, core); }

void check_new_event(report& out, const json::object& body) { check_common(out, body, newer); }

void check_new_event_create(report& out, const json::object& body) {
  const eventsv1::event_field event(body);
  constexpr std::string_view nothing;
  check_series(out, body);
  if (!event.event_time().is_set()) out.required(event.event_time());
  const auto type = event.type();
  if (type != "Normal" && type != "Warning") out.invalid(type, nothing, fmt::format("has invalid value: {}", *type));
  for (auto [name, field] :
       {std::pair{"deprecatedFirstTimestamp", "firstTimestamp"}, {"deprecatedLastTimestamp", "lastTimestamp"}})
    if (!absent(body, name)) out.invalid(field_path(field), nothing, "needs to be unset");
  if (*event.deprecated_count() != 0) out.invalid(field_path("count"), nothing, "needs to be unset");
  if (!event.deprecated_source().component().empty() || !event.deprecated_source().host().empty())
    out.invalid(field_path("source"), nothing, "needs to be unset");
}

void check_new_event_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal_at(schema::builtin_type("events.v1.Event"), body, old, {"series"})) check_series(out, body);
  for (auto [name, field] : {std::pair{"regarding", "involvedObject"},
                             {"reason", "reason"},
                             {"note", "message"},
                             {"deprecatedSource", "source"},
                             {"deprecatedFirstTimestamp", "firstTimestamp"},
                             {"deprecatedLastTimestamp", "lastTimestamp"},
                             {"deprecatedCount", "count"},
                             {"type", "type"},
                             {"eventTime", "eventTime"},
                             {"action", "action"},
                             {"related", "related"},
                             {"reportingController", "reportingController"},
                             {"reportingInstance", "reportingInstance"}})
    if (!schema::equal_at(schema::builtin_type("events.v1.Event"), body, old, {name}))
      out.invalid_shown(field_path(field), shown(api::find(body, {name})), immutable);
}

/// Core events and events.k8s.io name the same things differently; the first one that is there counts.
std::string_view either(const json::object& body, api::path first, api::path second) {
  auto text = string_at(body, first);
  return text.empty() ? string_at(body, second) : text;
}

std::string first_seen(const row& r) {
  auto first = either(r.body, {"firstTimestamp"}, {"deprecatedFirstTimestamp"});
  return age(first.empty() ? *eventsv1::event_field(r.body).event_time() : first, r.now);
}

json::value last_seen(const row& r) {
  const eventsv1::event_field event(r.body);
  if (event.series()) return json::value(age(*event.series().last_observed_time(), r.now));
  auto last = either(r.body, {"lastTimestamp"}, {"deprecatedLastTimestamp"});
  return json::value(last.empty() ? first_seen(r) : age(last, r.now));
}

json::value event_object(const row& r) {
  const auto kind = text::lower(either(r.body, {"involvedObject", "kind"}, {"regarding", "kind"}));
  auto name = either(r.body, {"involvedObject", "name"}, {"regarding", "name"});
  return json::value(name.empty() ? kind : fmt::format("{}/{}", kind, name));
}

json::value event_source(const row& r) {
  std::string out(either(r.body, {"source", "component"}, {"deprecatedSource", "component"}));
  if (out.empty()) out = either(r.body, {"reportingComponent"}, {"reportingController"});
  auto host = either(r.body, {"source", "host"}, {"deprecatedSource", "host"});
  if (host.empty()) host = eventsv1::event(r.body).reporting_instance();
  if (!host.empty()) out += fmt::format(", {}", host);
  return json::value(out);
}

json::value event_message(const row& r) { return json::value(text::trim(either(r.body, {"message"}, {"note"}))); }

json::value event_count(const row& r) {
  if (const auto series = eventsv1::event(r.body).series()) return series.count();
  auto count = int_at(r.body, {"count"}, eventsv1::event(r.body).deprecated_count());
  return count == 0 ? 1 : count;
}

constexpr column event_columns[] = {
    {"Last Seen", "string", "", 0, "Time since the last occurrence.", last_seen},
    {"Type", "string", "", 0, "Normal or Warning.", cell([](eventsv1::event event) { return event.type(); })},
    {"Reason", "string", "", 0, "Machine-readable reason.", cell([](eventsv1::event event) { return event.reason(); })},
    {"Object", "string", "", 0, "Object that the event is about.", event_object},
    {"Subobject", "string", "", 1, "Part of the object.",
     [](const row& r) {
       return json::value(either(r.body, {"involvedObject", "fieldPath"}, {"regarding", "fieldPath"}));
     }},
    {"Source", "string", "", 1, "Component and host that reported the event.", event_source},
    {"Message", "string", "", 0, "Human-readable message.", event_message},
    {"First Seen", "string", "", 1, "Time since the first occurrence.",
     [](const row& r) { return json::value(first_seen(r)); }},
    {"Count", "string", "", 1, "Number of occurrences.", event_count},
    {"Name", "string", "name", 1, "Name of the event.", name_cell},
};

} // namespace

kind event_kind() {
  return {.valid = {.always = check_event,
                    .name = is_path_segment,
                    .finalizers = finalizer_rule::any_name,
                    .metadata_last = true},
          .columns = table_columns<event_columns>};
}

kind events_v1_event_kind() {
  return {.valid = {.always = check_new_event, .update = check_new_event_update, .create = check_new_event_create},
          .valid_as_served = true,
          .columns = table_columns<event_columns>};
}

} // namespace troupe::policies::kinds
