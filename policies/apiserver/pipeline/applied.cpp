#include "policies/apiserver/pipeline/applied.hpp"
#include "policies/api/patch/go_text.hpp"
#include "policies/api/schema/yaml_reader.hpp"
#include "policies/apiserver/managed_fields/configuration.hpp"
#include <fmt/format.h>

namespace troupe::policies::pipeline {

namespace {

namespace json = api::json;

struct read_configuration {
  json::value document;
  std::vector<std::string> duplicates; ///< what Go says of keys that are there twice
};

api::result<read_configuration> read(std::string_view text) {
  schema::document_tree tree;
  const schema::decode_limits limits;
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
  auto config = read(request.configuration);
  if (!config) return api::failure(config.error());
  return finish(
      managed_fields::apply_configuration(request.by, type, live, config->document, request.force, request.conversions),
      std::move(config->duplicates), request.field_validation);
}

api::result<patched> apply_scale(const apply_request& request, const schema::descriptor& type,
                                 const api::object& live) {
  auto config = read(request.configuration);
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
