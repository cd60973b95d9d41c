#include "policies/apiserver/pipeline/patch_document.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/api/schema/document_tree.hpp"
#include "policies/api/schema/json_reader.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::pipeline {

namespace {

namespace json = api::json;
using schema::field_validation;

std::string wrong_type(const json::value& found, std::string_view into) {
  return fmt::format("json: cannot unmarshal {} into Go {}", patch::go_kind(found), into);
}

/// Why the list of operations does not become one, where its fields are looked at; empty if it does.
std::string operations_error(const json::value& operations) {
  auto* list = operations.if_array();
  if (!list) return wrong_type(operations, "value of type []handlers.jsonPatchOp");
  for (auto& operation : *list) {
    auto* members = operation.if_object();
    if (!members && !operation.is_null()) return wrong_type(operation, "value of type handlers.jsonPatchOp");
    for (auto name : {"op", "path", "from"})
      if (auto* value = members ? members->if_contains(name) : nullptr; value && !value->is_string())
        return wrong_type(*value, fmt::format("struct field jsonPatchOp.{} of type string", name));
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

api::result<patch_document> read_patch(std::string_view media_type, std::string_view text,
                                       field_validation validation) {
  const bool strategic = media_type == strategic_patch_type, merges = media_type == merge_patch_type;
  const bool looks = validation != field_validation::ignore;
  auto refuse = [&](const std::string& why) {
    if (merges && !looks) return api::failure(api::bad_request("Invalid JSON Patch"));
    return api::failure(api::bad_request(looks && !strategic ? "error decoding patch: " + why : why));
  };
  const schema::decode_limits limits;
  if (text.size() > limits.bytes_max)
    return api::failure(api::request_entity_too_large(fmt::format("limit is {}", limits.bytes_max)));
  schema::document_tree tree;
  if (auto read = schema::read_json(text, limits, tree); !read) return refuse(read.error().message());
  patch_document out{schema::to_json(*tree.root), {}};
  const bool nothing = out.value.is_null();
  if (merges && nothing) return api::failure(api::bad_request("Invalid JSON Patch"));
  if (media_type == json_patch_type) {
    if (nothing) out.value.emplace_array();
    if (auto why = looks ? operations_error(out.value) : std::string(); !why.empty()) return refuse(why);
  } else {
    if (nothing) out.value.emplace_object();
    if (!out.value.is_object()) return refuse(wrong_type(out.value, "value of type map[string]interface {}"));
  }
  if (looks) out.strict_errors = strict_errors_of(media_type, *tree.root);
  return out;
}

} // namespace troupe::policies::pipeline
