#include "policies/apiserver/managed_fields/configuration.hpp"
#include "policies/api/borrowed_objects.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/apiserver/managed_fields/rules.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"
#include "policies/apiserver/managed_fields/versions.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::managed_fields {

namespace {

/// Kubernetes answers so where it has no better word.
api::failure failed(std::string message) {
  api::status out;
  out.message = std::move(message);
  return api::failure(std::move(out));
}

std::string shown_kind(const api::group_version_kind& kind) {
  return fmt::format("{}/{}, Kind={}", kind.group, kind.version, kind.kind);
}

std::string shown_object(const json::value& config, const api::group_version_kind& kind) {
  return fmt::format("{}/{}; {}", api::string_at(config, {"metadata", "namespace"}),
                     api::string_at(config, {"metadata", "name"}), shown_kind(kind));
}

api::result<void> check_configuration(const schema::descriptor& type, const json::value& config) {
  auto kind = api::group_version_kind::parse(api::string_at(config, {"apiVersion"}), api::string_at(config, {"kind"}));
  if (kind != type.gvk) return api::failure(api::bad_request("invalid object type: " + shown_kind(kind)));
  if (api::array_at(config, {"metadata", "managedFields"}))
    return api::failure(api::bad_request("metadata.managedFields must be nil"));
  auto wrong = complaints_about(config, shape::of(*type.type));
  if (!wrong.empty())
    return failed(fmt::format("failed to create typed patch object ({}): {}", shown_object(config, kind), wrong));
  return {};
}

/// An object that nobody applied so far: what is there gets an owner, so that it is not overwritten unasked.
register_of_owners first_owners(const author& by, const schema::descriptor& type, const json::object& live) {
  const author before{"before-first-apply", by.subresource, by.now};
  auto unowned = live;
  api::erase_at(unowned, {"metadata", "managedFields"});
  track(before, type, nullptr, unowned);
  auto* entries = api::array_at(unowned, {"metadata", "managedFields"});
  return entries ? read_entries(*entries).value_or(register_of_owners{}) : register_of_owners{};
}

register_of_owners owners_of(const author& by, const schema::descriptor& type, const json::object* live) {
  if (!live) return {};
  auto* entries = api::array_at(*live, {"metadata", "managedFields"});
  auto known = entries ? read_entries(*entries) : std::nullopt;
  return known && !known->managers.empty() ? std::move(*known) : first_owners(by, type, *live);
}

/// The live object as the applier sees it, without managed fields. It borrows the large parts from `live`.
class live_view {
public:
  live_view(const schema::descriptor& type, const json::object* live) : document_{nullptr, type.gvk.api_version()} {
    if (live && !type.convert)
      borrow_from(*live);
    else
      document_.body = live ? served(type, *live) : nothing(type);
    if (live) api::erase_at(document_.body.get_object(), {"metadata", "managedFields"});
  }

  [[nodiscard]] const versioned& document() const noexcept { return document_; }

private:
  void borrow_from(const json::object& live) {
    auto& body = document_.body.emplace_object();
    body.reserve(live.size()); // Borrowing values must not move.
    for (const auto& [name, value] : live)
      if (value.is_object() && name != "metadata")
        borrowed_.borrow(body[name], value.get_object());
      else
        body.emplace(name, value);
  }

  versioned document_;
  api::borrowed_objects borrowed_; ///< Must be destroyed before `document_`.
};

} // namespace

api::result<json::object> apply_configuration(const author& by, const schema::descriptor& type,
                                              const json::object* live, const json::value& config, bool force,
                                              conversion_cache* conversions) {
  if (auto ok = check_configuration(type, config); !ok) return api::failure(ok.error());
  const auto rules = rules_of(type, by.subresource, conversions);
  const live_view seen(type, live);
  const auto& before = seen.document();
  const auto me = identifier(by.manager, true, {}, by.subresource);
  auto all = owners_of(by, type, live);
  auto done = apply(rules, before, config, std::move(all.managers), me, force);
  if (!done && by.manager == annotating_manager) {
    auto left = without_last_applied(done.error(), before, shape::of(*type.type));
    if (!left.empty()) return api::failure(conflict_status(left));
    done = apply(rules, before, config, owners_of(by, type, live).managers, me, true);
  }
  if (!done) return api::failure(conflict_status(done.error()));
  all.managers = std::move(done->managers);
  // Only now: what names the object must not go with the rest of what the applier leaves out.
  if (auto own = all.managers.find(me); own != all.managers.end()) {
    drop_ownerless(own->second.fields);
    if (own->second.fields.empty()) all.managers.erase(own);
  }
  if (!done->same) all.times[me] = api::format_time(by.now);
  auto conformed = type.type->custom && done->body.is_object()
                       ? type.type->custom->conform(std::move(done->body.get_object()))
                       : schema::conform(done->body, *type.type);
  if (!conformed)
    return failed(fmt::format("failed to convert new object ({}) to proper version: {}", shown_object(config, type.gvk),
                              conformed.error()));
  auto& body = conformed->body;
  body["apiVersion"] = before.version;
  body["kind"] = type.gvk.kind;
  if (by.manager == annotating_manager) renew_last_applied(body, config.get_object());
  if (type.convert) body = type.convert->to_stored(std::move(body));
  if (!all.managers.empty()) api::set_at(body, {"metadata", "managedFields"}, write_entries(all));
  return std::move(body);
}

namespace {

std::string shown_manager(const std::string& identifier) {
  auto who = json::parse(identifier);
  auto out = api::quote_string(api::string_at(who, {"manager"}));
  if (auto subresource = api::string_at(who, {"subresource"}); !subresource.empty())
    out += " with subresource " + api::quote_string(subresource);
  if (api::string_at(who, {"operation"}) == "Update")
    out += fmt::format(" using {}", api::string_at(who, {"apiVersion"}));
  return out;
}

} // namespace

api::status conflict_status(const conflicts& found) {
  api::status out;
  out.code = 409;
  out.reason = "Conflict";
  std::string list;
  for (auto& [identifier, fields] : found) {
    auto who = shown_manager(identifier);
    list += fmt::format("{}conflicts with {}:", list.empty() ? "" : "\n", who);
    for (auto& path : shown_paths(fields)) {
      list += "\n- " + path;
      out.details.causes.push_back({"FieldManagerConflict", "conflict with " + who, path});
    }
  }
  auto& causes = out.details.causes;
  out.message = causes.size() == 1
                    ? fmt::format("Apply failed with 1 conflict: {}: {}", causes[0].message, causes[0].field)
                    : fmt::format("Apply failed with {} conflicts: {}", causes.size(), list);
  return out;
}

namespace {

constexpr std::string_view annotation = "kubectl.kubernetes.io/last-applied-configuration";
constexpr std::size_t annotations_bytes_max = 256 << 10;

} // namespace

conflicts without_last_applied(const conflicts& found, const versioned& live, const shape& type) {
  auto text = api::string_at(live.body, {"metadata", "annotations", annotation});
  auto last = text.empty() ? json::value() : api::parse_stored(text);
  if (api::string_at(last, {"apiVersion"}) != live.version || !complaints_about(last, type).empty()) return found;
  auto since = compare(last, live.body, type);
  auto still = without(without(fields_of(last, type), since.changed), since.removed);
  conflicts out;
  for (auto& [manager, fields] : found)
    if (auto left = without(fields, still); !left.empty()) out.emplace(manager, std::move(left));
  return out;
}

void renew_last_applied(json::object& body, const json::object& config) {
  auto* old = api::object_at(body, {"metadata", "annotations"});
  if (!old || api::string_at(*old, {annotation}).empty()) return;
  auto plain = config;
  api::erase_at(plain, {"metadata", "annotations", annotation});
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  annotations[annotation] = json::serialize(api::sorted_by_key(plain)) + "\n";
  std::size_t size = 0;
  for (auto& member : annotations)
    size += member.key().size() + (member.value().is_string() ? member.value().get_string().size() : 0);
  if (size > annotations_bytes_max) annotations.erase(annotation);
}

} // namespace troupe::policies::managed_fields
