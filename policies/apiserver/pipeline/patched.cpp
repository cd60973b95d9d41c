#include "policies/apiserver/pipeline/patched.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/api/patch/json_patch.hpp"
#include "policies/api/patch/merge_patch.hpp"
#include "policies/api/patch/strategic_merge.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/document_tree.hpp"
#include "policies/api/schema/json_reader.hpp"
#include "policies/api/schema/restore.hpp"
#include "policies/api/schema/yaml_reader.hpp"
#include "policies/apiserver/managed_fields/configuration.hpp"
#include "policies/text/error.hpp"
#include "policies/text/json_size.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::pipeline {

namespace {

namespace json = api::json;

std::string_view media_type_of(std::string_view content_type) {
  auto out = content_type.substr(0, content_type.find(';'));
  while (!out.empty() && out.back() == ' ')
    out.remove_suffix(1);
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
                                 std::string_view field_validation, const schema::decode_limits& limits) {
  if (auto ok = check_patch_type(content_type); !ok) return api::failure(ok.error());
  auto media_type = media_type_of(content_type);
  if (type.custom && media_type == strategic_patch_type)
    return api::failure(api::unsupported_media_type(
        "the body of the request was in an unknown format - accepted media types include: application/json-patch+json, "
        "application/merge-patch+json, application/apply-patch+yaml"));
  auto validation = schema::parse_field_validation(field_validation);
  if (!validation) return api::failure(validation.error());
  auto document = read_patch(media_type, patch, *validation, limits);
  if (!document) return api::failure(document.error());
  const bool same_spec = spares_spec(document->value, before, type);
  auto result = merged(media_type, seen_by_patch(before, patch, same_spec), document->value, type);
  if (!result) return api::failure(result.error());
  // The operation `copy` can multiply the values of a small patch.
  if (media_type == json_patch_type && result->is_object() &&
      text::json_weight(result->get_object()) > limits.values_max + text::json_weight(before.body()))
    return api::failure(api::request_entity_too_large("the patch adds too many values"));
  if (auto ok = keep_kind(media_type, *result, kind); !ok) return api::failure(ok.error());
  auto conformed = schema::conform(*result, type);
  const bool strategic = media_type == strategic_patch_type;
  auto refuse = [&](std::string_view why) {
    return api::failure(invalid_patch(shown_on_failure(media_type, before, document->value, type), why));
  };
  if (!conformed) {
    const auto restorable = strategic ? schema::check_restorable(*result, type) : error_or<>();
    return refuse(restorable ? conformed.error().message() : restorable.error().message());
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

namespace {

using schema::field_validation;

std::string wrong_type(const json::value& found, std::string_view into) {
  return fmt::format("json: cannot unmarshal {} into Go {}", patch::go_kind(found), into);
}

/// Checks the types in a JSON patch, as Go does when it decodes one for field validation.
error_or<> check_operation_types(const json::value& operations) {
  auto* list = operations.if_array();
  if (!list) return failure(wrong_type(operations, "value of type []handlers.jsonPatchOp"));
  for (auto& operation : *list) {
    auto* members = operation.if_object();
    if (!members && !operation.is_null()) return failure(wrong_type(operation, "value of type handlers.jsonPatchOp"));
    for (auto name : {"op", "path", "from"})
      if (auto* value = members ? members->if_contains(name) : nullptr; value && !value->is_string())
        return failure(wrong_type(*value, fmt::format("struct field jsonPatchOp.{} of type string", name)));
  }
  return {};
}

/// Duplicate and unknown fields in the order in which kube-apiserver tells them.
std::vector<std::string> strict_errors_of(std::string_view media_type, const schema::node& root) {
  auto out = schema::duplicate_members(root);
  if (media_type != json_patch_type) return out;
  std::size_t index = 0;
  for (auto* operation = root.first; operation; operation = operation->next, ++index)
    for (auto* member = operation->first; member; member = member->next)
      if (auto known = {"op", "path", "from", "value"};
          std::find(known.begin(), known.end(), member->key) == known.end())
        out.push_back(fmt::format("unknown field \"[{}].{}\"", index, member->key));
  for (auto& text : out)
    text.insert(0, "json patch ");
  return out;
}

} // namespace

api::result<patch_document> read_patch(std::string_view media_type, std::string_view text, field_validation validation,
                                       const schema::decode_limits& limits) {
  const bool strategic = media_type == strategic_patch_type, merges = media_type == merge_patch_type;
  const bool looks = validation != field_validation::ignore;
  auto refuse = [&](const std::string& why) {
    if (merges && !looks) return api::failure(api::bad_request("Invalid JSON Patch"));
    return api::failure(api::bad_request(looks && !strategic ? "error decoding patch: " + why : why));
  };
  if (text.size() > limits.bytes_max)
    return api::failure(api::request_entity_too_large(fmt::format("limit is {}", limits.bytes_max)));
  schema::document_tree tree;
  if (auto read = schema::read_json(text, limits, tree); !read) return refuse(read.error().message());
  patch_document out{schema::to_json(*tree.root), {}};
  const bool nothing = out.value.is_null();
  if (merges && nothing) return api::failure(api::bad_request("Invalid JSON Patch"));
  if (media_type == json_patch_type) {
    if (nothing) out.value.emplace_array();
    if (auto valid = looks ? check_operation_types(out.value) : error_or<>(); !valid)
      return refuse(valid.error().message());
  } else {
    if (nothing) out.value.emplace_object();
    if (!out.value.is_object()) return refuse(wrong_type(out.value, "value of type map[string]interface {}"));
  }
  if (looks) out.strict_errors = strict_errors_of(media_type, *tree.root);
  return out;
}

namespace {

struct read_configuration {
  json::value document;
  std::vector<std::string> duplicates; ///< what Go says of keys that are there twice
};

api::result<read_configuration> read(std::string_view text, const schema::decode_limits& limits) {
  schema::document_tree tree;
  if (text.size() > limits.bytes_max)
    return api::failure(api::request_entity_too_large(fmt::format("limit is {}", limits.bytes_max)));
  read_configuration out;
  if (auto ok = schema::read_yaml(text, limits, tree, out.duplicates); !ok)
    return api::failure(api::bad_request("error decoding YAML: " + ok.error().message()));
  out.document = schema::to_json(*tree.root);
  if (out.document.is_null()) out.document.emplace_object();
  if (!out.document.is_object())
    return api::failure(api::bad_request(
        fmt::format("error decoding YAML: error unmarshaling JSON: while decoding JSON: json: cannot unmarshal {} into "
                    "Go value of type map[string]interface {{}}",
                    patch::go_kind(out.document))));
  return out;
}

/// What is said of keys that are there twice comes after all other complaints.
api::result<patched> finish(api::result<json::object> body, std::vector<std::string> duplicates,
                            std::string_view validation) {
  if (!body) return api::failure(std::move(body.error()));
  auto level = schema::parse_field_validation(validation, "PatchOptions");
  if (!level) return api::failure(level.error());
  patched out{std::move(*body), {}};
  if (duplicates.empty() || *level == schema::field_validation::ignore) return out;
  if (*level == schema::field_validation::strict)
    return api::failure(api::bad_request(
        fmt::format("error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  {}",
                    fmt::join(duplicates, "\n  "))));
  out.warnings = std::move(duplicates);
  return out;
}

} // namespace

bool is_server_side_apply(std::string_view content_type) noexcept {
  return content_type.substr(0, content_type.find(';')) == "application/apply-patch+yaml";
}

api::result<patched> apply_configuration(const apply_request& request, const schema::descriptor& type,
                                         const json::object* live) {
  auto config = read(request.configuration, request.limits);
  if (!config) return api::failure(config.error());
  return finish(
      managed_fields::apply_configuration(request.by, type, live, config->document, request.force, request.conversions),
      std::move(config->duplicates), request.field_validation);
}

api::result<patched> apply_scale(const apply_request& request, const schema::descriptor& type,
                                 const api::object& live) {
  auto config = read(request.configuration, request.limits);
  if (!config) return api::failure(config.error());
  auto kind = api::group_version_kind::parse(api::string_at(config->document, {"apiVersion"}),
                                             api::string_at(config->document, {"kind"}));
  if (kind != api::group_version_kind{"autoscaling", "v1", "Scale"})
    return api::failure(
        api::bad_request(fmt::format("invalid object type: {}/{}, Kind={}", kind.group, kind.version, kind.kind)));
  // The count is the one field that a scale has in common with its object.
  json::object own{{"apiVersion", type.gvk.api_version()}, {"kind", type.gvk.kind}, {"metadata", json::object()}};
  if (auto* metadata = api::find(config->document, {"metadata"})) own["metadata"] = *metadata;
  if (auto* count = api::find(config->document, {"spec", "replicas"})) schema::put_at(own, type.scale().wanted, *count);
  return finish(
      managed_fields::apply_configuration(request.by, type, &live.body(), own, request.force, request.conversions),
      std::move(config->duplicates), request.field_validation);
}

} // namespace troupe::policies::pipeline
