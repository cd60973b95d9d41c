#include "policies/diagnostics/inspector/restricted_text.hpp"
#include "policies/framework/health/problem_origin.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <span>

namespace troupe::policies::inspection {

namespace {

/// Text of unknown origin is for administrators. A user with this permission could read any secret in it anyway.
read_permission all_secrets_permission() { return {"get", "", "secrets", ""}; }

read_permission events_permission(const health::object_path& object) {
  return {"list", "", "events", object.ns.empty() ? "default" : object.ns};
}

read_permission object_permission(const health::object_path& object) {
  return {"get", object.group, object.resource, object.ns};
}

api::json::value* mutable_member(api::json::value& parent, std::string_view key) {
  return parent.is_object() ? parent.get_object().if_contains(key) : nullptr;
}

std::span<api::json::value> mutable_items(api::json::value& parent, std::string_view key) {
  auto* list = mutable_member(parent, key);
  if (!list || !list->is_array()) return {};
  return {list->get_array().data(), list->get_array().size()};
}

/// Returns the length of "Unhealthy: " in the detail of a reported step.
std::size_t event_reason_length(std::string_view detail) {
  const auto end = detail.find(": ");
  const auto is_word = [](char c) { return troupe::text::is_alnum(c); };
  return end != std::string_view::npos && std::ranges::all_of(detail.substr(0, end), is_word) ? end + 2 : 0;
}

/// These reports have only numbers, Troupe's own text and the names of objects and users. A new kind of query does not
/// compile until it is listed here or has an overload below.
template <class Query, class... Listed> constexpr bool is_listed_query = (std::is_same_v<Query, Listed> || ...);
template <class Query>
concept query_without_outside_text =
    is_listed_query<Query, unknown_query, restart_query, pause_query, resume_query, drain_query, trace_query,
                    store_query, snapshot_query, memory_query, history_query, log_level_query, chaos_query,
                    upgrade_query, recordings_query, recording_query, flows_query, requests_query, spans_query,
                    collect_spans_query>;

/// Searches the report of one node.
struct restricted_text_finder {
  api::json::value& report;
  std::vector<restricted_text>& found;

  /// Adds each string in `value`, which may be null.
  void add(api::json::value* value, const std::vector<read_permission>& needs, std::size_t public_bytes = 0) const {
    if (!value) return;
    if (auto* characters = value->if_string()) {
      if (characters->size() > public_bytes) found.push_back({characters, public_bytes, needs});
    } else if (auto* items = value->if_array()) {
      for (auto& item : *items)
        add(&item, needs);
    } else if (auto* members = value->if_object()) {
      for (auto& member : *members)
        add(&member.value(), needs);
    }
  }

  template <query_without_outside_text Query> void operator()(const Query& /*query*/) const {}

  void operator()(const pod_failures_query& /*query*/) const {
    add(&report, {all_secrets_permission()}); // Its own route selects the pods whose logs the user may read.
  }

  void operator()(const actors_query& /*query*/) const {
    for (auto& actor : mutable_items(report, "actors"))
      add(mutable_member(actor, "lastError"), {all_secrets_permission()});
  }

  void operator()(const actor_query& /*query*/) const {
    if (auto* actor = mutable_member(report, "actor"))
      add(mutable_member(*actor, "lastError"), {all_secrets_permission()});
    // The inspector writes these two states. Other actors choose their own format, so any string can be a quote.
    const auto kind = api::string_at(report, {"actor", "name"});
    if (kind != "store" && kind != "links") add(mutable_member(report, "state"), {all_secrets_permission()});
  }

  void operator()(const problems_query& /*query*/) const {
    for (auto& each : mutable_items(report, "problems")) {
      const auto origin = health::origin_of_cause(api::string_at(each, {"reason"}), api::string_at(each, {"subject"}));
      if (!origin) continue;
      auto* cause = mutable_member(each, "cause");
      if (const auto& object = origin->object)
        add(cause, {object_permission(*object), events_permission(*object)});
      else
        add(cause, {all_secrets_permission()});
    }
  }

  void operator()(const steps_query& /*query*/) const {
    for (auto& step : mutable_items(report, "steps")) {
      const auto stage_name = api::string_at(step, {"step"});
      const auto object = health::parse_object_path(api::string_at(step, {"object"}));
      auto* detail = mutable_member(step, "detail");
      if (!object)
        add(detail, {all_secrets_permission()});
      else if (stage_name == "reported")
        add(detail, {events_permission(*object)}, event_reason_length(api::string_at(step, {"detail"})));
      else if (stage_name == "reconciled")
        add(detail, {object_permission(*object)});
    }
  }

  void operator()(const load_query& /*query*/) const {
    for (const auto* list : {"delays", "throttled"})
      for (auto& each : mutable_items(report, list)) {
        const auto object = health::parse_object_path(api::string_at(each, {"object"}));
        add(mutable_member(each, "detail"), {object ? object_permission(*object) : all_secrets_permission()});
      }
  }

  void operator()(const logs_query& /*query*/) const {
    for (auto& line : mutable_items(report, "lines")) {
      // An error can quote any object, also where the line's author has not marked it.
      const auto message = api::string_at(line, {"message"});
      constexpr std::string_view error_field = " error=";
      const auto error = message.find(error_field);
      const auto start = std::min(message.find(outside_text::log_marker),
                                  error == std::string_view::npos ? error : error + error_field.size());
      if (start != std::string_view::npos) add(mutable_member(line, "message"), {all_secrets_permission()}, start);
    }
  }
};

} // namespace

std::vector<restricted_text> find_restricted_text(const inspector_query& query, api::json::array& results) {
  std::vector<restricted_text> found;
  for (auto& report : results)
    std::visit(restricted_text_finder{report, found}, query.body);
  return found;
}

void withhold(const restricted_text& found, const read_permission& missing) {
  found.value->resize(found.public_bytes);
  found.value->append(fmt::format("(withheld; requires permission to {} {}{}{} in {})", missing.verb, missing.resource,
                                  missing.group.empty() ? "" : ".", missing.group,
                                  missing.ns.empty() ? "all namespaces" : "namespace " + missing.ns));
}

} // namespace troupe::policies::inspection
