#include "policies/apiserver/printing/table.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/selector.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::printing {

namespace {

constexpr column name_and_creation[] = {
    name_column,
    {"Created At", "date", "", 0, "Time at which the object was created.",
     [](const row& r) -> json::value {
       auto created = api::parse_time(api::string_at(r.body, {"metadata", "creationTimestamp"}));
       return json::value(created ? api::format_time(*created) : std::string());
     }},
};

json::array column_definitions(columns shown) {
  json::array out;
  for (auto& c : shown)
    out.push_back(json::object{{"name", c.name},
                               {"type", c.type},
                               {"format", c.format},
                               {"description", c.description},
                               {"priority", c.priority}});
  return out;
}

/// Kubernetes marks the rows of finished pods, so that clients can tell them apart.
void append_conditions(std::string& out, const json::object& body) {
  const auto phase = api::string_at(body, {"status", "phase"});
  if (phase != "Succeeded" && phase != "Failed") return;
  out += fmt::format(R"(,"conditions":[{{"type":"Completed","status":"True","reason":"{}","message":"{}"}}])", phase,
                     phase == "Succeeded" ? "The pod has completed successfully." : "The pod failed.");
}

columns columns_of(const table_request& request) { return request.shown ? *request.shown : default_columns(); }

json::object metadata_of(const json::object& body) {
  json::object out;
  auto version = api::string_at(body, {"metadata", "resourceVersion"});
  if (!version.empty()) out["resourceVersion"] = version;
  return out;
}

} // namespace

columns default_columns() noexcept { return name_and_creation; }

api::result<include_object> parse_include_object(std::string_view query_value) {
  if (query_value.empty() || query_value == "Metadata") return include_object::metadata;
  if (query_value == "Object") return include_object::object;
  if (query_value == "None") return include_object::none;
  return api::failure(api::bad_request(fmt::format("Unable to convert to Table as requested: includeObject: Invalid "
                                                   "value: {}: must be 'Metadata', 'Object', 'None', or empty",
                                                   api::quote_string(query_value))));
}

std::string table_head(const json::object& metadata, const table_request& request, head columns_wanted) {
  return fmt::format(R"({{"kind":"Table","apiVersion":"meta.k8s.io/{}","metadata":{},"columnDefinitions":{},"rows":[)",
                     request.version, json::serialize(metadata),
                     columns_wanted == head::with_columns ? json::serialize(column_definitions(columns_of(request)))
                                                          : "null");
}

void append_row(std::string& out, const api::group_version_kind& kind, const json::object& body,
                const table_request& request) {
  const row context{body, request.now};
  json::array cells = request.cells ? request.cells(context) : json::array();
  cells.reserve(columns_of(request).size());
  if (!request.cells)
    for (const auto& each : columns_of(request)) cells.push_back(each.cell(context));
  out += R"({"cells":)";
  api::append_json(out, json::value(std::move(cells)));
  if (kind.group.empty() && kind.kind == "Pod") append_conditions(out, body);
  out += R"(,"object":)";
  if (request.include == include_object::metadata)
    api::append_partial_metadata(out, api::object_or_empty(body, {"metadata"}), request.version);
  else if (request.include == include_object::object)
    api::append_document(out, body);
  else
    out += "null";
  out += '}';
}

std::string table_of_event(const api::group_version_kind& kind, const json::object& body, const table_request& request,
                            head columns_wanted) {
  auto out = table_head(metadata_of(body), request, columns_wanted);
  append_row(out, kind, body, request);
  out += "]}";
  return out;
}

std::string age(std::string_view time, api::time_point now) {
  auto since = api::parse_time(time);
  return since ? api::human_duration(now - *since) : "<unknown>";
}

std::string label_pairs(const json::object* labels) {
  std::vector<std::string> pairs;
  if (labels)
    for (auto& member : *labels)
      pairs.push_back(fmt::format("{}={}", std::string_view(member.key()), scalar_text(&member.value(), "")));
  std::ranges::sort(pairs);
  return pairs.empty() ? "<none>" : fmt::format("{}", fmt::join(pairs, ","));
}

std::string selector_text(const json::object* selector) {
  auto parsed = api::label_selector::from_document(selector);
  if (!parsed) return "<error>";
  auto text = parsed->text();
  return text.empty() ? "<none>" : text;
}

std::string container_list(const json::object* pod_spec, std::string_view member) {
  std::string out;
  auto* containers = pod_spec ? api::array_at(*pod_spec, {"containers"}) : nullptr;
  if (!containers) return out;
  for (auto& container : *containers) {
    if (&container != containers->data()) out += ',';
    out += api::string_at(container, {member});
  }
  return out;
}

std::string clipped(const std::vector<std::string>& items, std::size_t most, std::string_view separator) {
  auto shown = std::min(items.size(), most);
  auto out = fmt::format("{}", fmt::join(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(shown), separator));
  if (items.size() > most) out += fmt::format(" + {} more...", items.size() - most);
  return out;
}

std::string scalar_text(const json::value* value, std::string_view otherwise) {
  if (!value) return std::string(otherwise);
  if (auto* text = value->if_string()) return std::string(*text);
  if (value->is_number() || value->is_bool()) return json::serialize(*value);
  return std::string(otherwise);
}

const json::object* condition(const json::object& body, std::string_view type) noexcept {
  for (auto& c : api::list_at(body, {"status", "conditions"}))
    if (api::string_at(c, {"type"}) == type) return c.if_object();
  return nullptr;
}

std::int64_t count_at(const json::object& body, api::path where) noexcept {
  auto* value = api::find(body, where);
  if (!value) return 0;
  if (auto* list = value->if_array()) return static_cast<std::int64_t>(list->size());
  auto* members = value->if_object();
  return members ? static_cast<std::int64_t>(members->size()) : 0;
}

std::string access_modes(const json::array* modes) {
  constexpr std::pair<std::string_view, std::string_view> table[] = {{"ReadWriteOnce", "RWO"},
                                                                     {"ReadOnlyMany", "ROX"},
                                                                     {"ReadWriteMany", "RWX"},
                                                                     {"ReadWriteOncePod", "RWOP"}};
  std::string out;
  if (!modes) return out;
  for (auto& [mode, shown] : table) {
    if (std::ranges::none_of(*modes, [&](auto& m) { return scalar_text(&m, "") == mode; })) continue;
    if (!out.empty()) out += ',';
    out += shown;
  }
  return out;
}

json::value text_or(const json::object& body, api::path where, std::string_view otherwise) {
  auto text = api::string_at(body, where);
  return json::value(text.empty() ? otherwise : text);
}

} // namespace troupe::policies::printing
