#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/api/patch/json_patch.hpp"
#include "policies/api/patch/json_pointer.hpp"
#include "policies/api/patch/merge_patch.hpp"
#include "policies/api/patch/strategic_merge.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/document_tree.hpp"
#include "policies/api/schema/restore.hpp"
#include "policies/apiserver/pipeline/patch_document.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::pipeline {

namespace {

namespace json = api::json;

std::string_view media_type_of(std::string_view content_type) {
  auto out = content_type.substr(0, content_type.find(';'));
  while (!out.empty() && out.back() == ' ') out.remove_suffix(1);
  return out;
}

/// Go writes the members of an object by name where a merge patch went into it, and leaves others as they were.
void sort_merged(json::value& result, const json::value& patch) {
  auto* members = result.if_object();
  auto* changed = patch.if_object();
  if (!members || !changed) return;
  schema::sort_members(*members);
  for (auto& change : *changed)
    if (auto* member = members->if_contains(change.key())) sort_merged(*member, change.value());
}

/// The same for the way of one operation of a JSON patch, whose last step is not entered.
void sort_on_the_way(json::value& result, std::string_view pointer, std::set<const void*>& sorted) {
  auto way = patch::parse_pointer(pointer);
  for (std::size_t steps = 0; way && steps < std::max<std::size_t>(way->size(), 1); ++steps) {
    auto* at = patch::resolve(result, *way, steps);
    if (!at) return;
    // The table of members identifies an object even after a sort has moved the object itself.
    if (!at->is_object() || sorted.contains(at->get_object().begin())) continue;
    schema::sort_members(at->get_object());
    sorted.insert(at->get_object().begin());
  }
}

api::status invalid_patch(std::string_view shown, std::string_view why) {
  return api::invalid("", "", "",
                      {{api::field_error_type::invalid, "patch", api::quote_string(shown), std::string(why)}});
}

/// Stored objects have the kind of their type. A strategic merge can't change it, and the others may leave it out.
api::result<void> keep_kind(std::string_view media_type, json::value& result, const api::group_version_kind& kind) {
  auto* body = result.if_object();
  if (!body) return {};
  auto said = [&](std::string_view member, std::string_view otherwise) {
    auto text = api::string_at(*body, {member});
    return std::string(text.empty() ? otherwise : text);
  };
  auto name = said("kind", kind.kind), version = said("apiVersion", kind.api_version());
  if (media_type != strategic_patch_type && (name != kind.kind || version != kind.api_version()))
    return api::failure(invalid_patch(
        json::serialize(result),
        fmt::format(R"(no kind "{}" is registered for version "{}" in scheme "pkg/api/legacyscheme/scheme.go:30")",
                    name, version)));
  (*body)["kind"] = kind.kind;
  (*body)["apiVersion"] = kind.api_version();
  return {};
}

api::result<json::value> merged(std::string_view media_type, const json::value& before, const json::value& patch,
                                const schema::type_info& type) {
  if (media_type == json_patch_type) return patch::apply_json_patch(before, patch);
  if (media_type == merge_patch_type) return patch::apply_merge_patch(before, patch);
  return patch::apply_strategic_merge(before, patch, patch::rules_of(type));
}

/// Whether the patch cannot reach the spec, which is the larger part of most objects and conforms already.
bool spares_spec(const json::value& patch, const api::object& before, const schema::type_info& type) {
  const auto is_elsewhere = [](const auto& change) { return change.key() == "metadata" || change.key() == "status"; };
  return !type.custom && patch.is_object() && !before.spec().empty() &&
         std::ranges::all_of(patch.get_object(), is_elsewhere);
}

/// What a patch is applied to. Where the result has no managed fields, the owners stay as they are: only a patch
/// that speaks of them gets to see them.
json::value seen_by_patch(const api::object& before, std::string_view patch, bool empty_spec) {
  const bool sees_owners = patch.find("managedFields") != std::string_view::npos;
  json::object body(before.body().size());
  for (const auto& [name, value] : before.body()) {
    auto& copy = body[name];
    if (name == "spec" && empty_spec) {
      copy.emplace_object();
    } else if (name == "metadata" && !sees_owners) {
      auto& metadata = copy.emplace_object();
      metadata.reserve(before.metadata().size());
      for (const auto& each : before.metadata())
        if (each.key() != "managedFields") metadata.emplace(each.key(), each.value());
    } else {
      copy = value;
    }
  }
  if (sees_owners) api::unfold_managed_fields(body);
  return body;
}

/// What a complaint about the result shows: a strategic merge patch itself, or the object that another patch made.
std::string shown_on_failure(std::string_view media_type, const api::object& before, const json::value& patch,
                             const schema::type_info& type) {
  if (media_type == strategic_patch_type) return patch::go_text(patch);
  json::value whole(before.body());
  api::unfold_managed_fields(whole.get_object());
  if (auto ordered = schema::conform(whole, type)) whole = std::move(ordered->body);
  auto result = merged(media_type, whole, patch, type);
  if (!result) return {};
  std::set<const void*> sorted;
  if (media_type == merge_patch_type)
    sort_merged(*result, patch);
  else
    for (auto& operation : patch.get_array())
      for (auto member : {"path", "from"})
        sort_on_the_way(*result, api::string_at(operation, {member}), sorted);
  return json::serialize(*result);
}

} // namespace

api::result<void> check_patch_type(std::string_view content_type) {
  auto media_type = media_type_of(content_type);
  if (media_type == json_patch_type || media_type == merge_patch_type || media_type == strategic_patch_type) return {};
  return api::failure(api::unsupported_media_type(
    "the body of the request was in an unknown format - accepted media types include: application/json-patch+json, "
    "application/merge-patch+json, application/strategic-merge-patch+json, application/apply-patch+yaml"));
}

api::result<patched> apply_patch(std::string_view content_type, std::string_view patch, const api::object& before,
                                 const schema::type_info& type, const api::group_version_kind& kind,
                                 std::string_view field_validation) {
  if (auto ok = check_patch_type(content_type); !ok) return api::failure(ok.error());
  auto media_type = media_type_of(content_type);
  if (type.custom && media_type == strategic_patch_type)
    return api::failure(api::unsupported_media_type(
        "the body of the request was in an unknown format - accepted media types include: application/json-patch+json, "
        "application/merge-patch+json, application/apply-patch+yaml"));
  auto validation = schema::parse_field_validation(field_validation);
  if (!validation) return api::failure(validation.error());
  auto document = read_patch(media_type, patch, *validation);
  if (!document) return api::failure(document.error());
  const bool same_spec = spares_spec(document->value, before, type);
  auto result = merged(media_type, seen_by_patch(before, patch, same_spec), document->value, type);
  if (!result) return api::failure(result.error());
  if (auto ok = keep_kind(media_type, *result, kind); !ok) return api::failure(ok.error());
  auto conformed = schema::conform(*result, type);
  const bool strategic = media_type == strategic_patch_type;
  auto refuse = [&](std::string_view why) {
    return api::failure(invalid_patch(shown_on_failure(media_type, before, document->value, type), why));
  };
  if (!conformed) {
    auto why = strategic ? schema::restore_error(*result, type) : std::string();
    return refuse(why.empty() ? conformed.error().message() : why);
  }
  auto strict = std::move(conformed->strict_errors);
  if (strategic) std::sort(strict.begin(), strict.end());
  strict.insert(strict.begin(), document->strict_errors.begin(), document->strict_errors.end());
  if (!strict.empty() && *validation == schema::field_validation::strict)
    return refuse(schema::strict_error_text(strict));
  patched out{std::move(conformed->body), {}};
  if (same_spec) out.body["spec"] = before.spec();
  if (*validation == schema::field_validation::warn) out.warnings = std::move(strict);
  return out;
}

} // namespace troupe::policies::pipeline
