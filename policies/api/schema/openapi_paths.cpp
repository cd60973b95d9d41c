#include "policies/api/schema/openapi_paths.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/openapi_schema.hpp"
#include <fmt/format.h>
#include <tuple>
#include <vector>

namespace troupe::policies::schema {

namespace {

constexpr std::string_view meta = "io.k8s.apimachinery.pkg.apis.meta.v1.";

struct parameter {
  std::string_view name, type, description;
};

constexpr parameter pretty{"pretty", "string", "If 'true', the output is indented."};
constexpr parameter dry_run{"dryRun", "string", "All: validate the request, but do not persist it."};
constexpr parameter field_manager{"fieldManager", "string", "Name of the field manager that makes the change."};
constexpr parameter field_validation_query{"fieldValidation", "string",
                                           "What to do with unknown and duplicate fields: Ignore, Warn or Strict."};
constexpr parameter force{"force", "boolean", "Take ownership of fields from other managers; only for apply."};

constexpr parameter list_parameters[] = {
    {"allowWatchBookmarks", "boolean", "Send bookmark events."},
    {"continue", "string", "Token for the next page of a list."},
    {"fieldSelector", "string", "Field selector that filters the objects."},
    {"labelSelector", "string", "Label selector that filters the objects."},
    {"limit", "integer", "Maximum number of items in one response."},
    {"resourceVersion", "string", "Resource version to read at, or to start a watch from."},
    {"resourceVersionMatch", "string", "How resourceVersion applies to a list."},
    {"sendInitialEvents", "boolean", "Begin a watch with events for the existing objects."},
    {"shardSelector", "string", "Hash ranges of the UID or namespace that filter the objects."},
    {"timeoutSeconds", "integer", "Timeout for the request, in seconds."},
    {"watch", "boolean", "Stream changes."},
};

constexpr parameter delete_parameters[] = {
    {"gracePeriodSeconds", "integer", "Grace period in seconds; zero deletes immediately."},
    {"orphanDependents", "boolean", "Deprecated; use propagationPolicy."},
    {"propagationPolicy", "string", "Orphan, Background or Foreground."},
};

class path_writer {
public:
  path_writer(const descriptor& of, const registry& types, openapi_version version, json::object& paths)
      : of_(of), types_(types), v2_(version == openapi_version::v2), version_(version), paths_(paths) {}

  void write() {
    const auto base = of_.gvk.group.empty() ? fmt::format("/api/{}", of_.gvk.version)
                                            : fmt::format("/apis/{}/{}", of_.gvk.group, of_.gvk.version);
    const auto plural = "/" + of_.resource.resource;
    const auto collection = base + (of_.namespaced ? "/namespaces/{namespace}" : "") + plural;
    if (of_.namespaced && of_.verbs.has(verb::list)) {
      auto& all = path(base + plural, false, false);
      all["get"] = list_operation("ForAllNamespaces");
    }
    write_collection(path(collection, of_.namespaced, false));
    if (!of_.verbs.has(verb::get)) return;
    write_item(path(collection + "/{name}", of_.namespaced, true), of_.verbs, of_.gvk, of_.type, "");
    for (auto& sub : of_.subresources)
      write_subresource(collection, sub);
  }

private:
  json::object& path(const std::string& text, bool with_namespace, bool with_name) {
    auto& out = paths_[text].emplace_object();
    json::array parameters;
    auto add = [&](std::string_view name, std::string_view description) {
      json::object p{{"name", name}, {"in", "path"}, {"description", description}, {"required", true}};
      parameters.push_back(with_type(std::move(p), "string"));
    };
    if (with_name) add("name", fmt::format("Name of the {}.", of_.gvk.kind));
    if (with_namespace) add("namespace", "Namespace of the object.");
    parameters.push_back(query(pretty));
    out["parameters"] = std::move(parameters);
    return out;
  }

  json::value with_type(json::object out, std::string_view type) const {
    auto& schema = v2_ ? out : out["schema"].emplace_object();
    schema["type"] = type;
    schema["uniqueItems"] = true;
    return out;
  }

  json::value query(const parameter& p) const {
    return with_type({{"name", p.name}, {"in", "query"}, {"description", p.description}}, p.type);
  }

  void add_body(json::object& operation, std::string_view type_name, const std::vector<std::string_view>& media,
                bool required) const {
    json::object schema{{"$ref", openapi_reference(version_, type_name)}};
    if (v2_) {
      operation["consumes"] = media.size() > 1 ? json::array(media.begin(), media.end()) : json::array{"*/*"};
      auto& list = operation["parameters"];
      if (!list.is_array()) list.emplace_array();
      json::object body{{"name", "body"}, {"in", "body"}, {"schema", std::move(schema)}};
      if (required) body["required"] = true;
      list.get_array().push_back(std::move(body));
      return;
    }
    json::object content;
    for (auto type : media)
      content[type] = json::object{{"schema", schema}};
    operation["requestBody"] = json::object{{"content", std::move(content)}};
    if (required) operation["requestBody"].get_object()["required"] = true;
  }

  json::object operation(std::string_view action, std::string_view id, const api::group_version_kind& kind,
                         json::array parameters, std::string_view answer) const {
    json::object out{
        {"description", fmt::format("{} {}", action, kind.kind)}, {"tags", json::array{tag()}}, {"operationId", id}};
    if (v2_)
      out["produces"] = json::array{"application/json", "application/yaml", "application/vnd.kubernetes.protobuf"};
    if (!parameters.empty()) out["parameters"] = std::move(parameters);
    json::object ok{{"description", "OK"}};
    if (answer.empty()) answer = "string";
    json::object schema = answer == "string" ? json::object{{"type", "string"}}
                                             : json::object{{"$ref", openapi_reference(version_, answer)}};
    if (v2_)
      ok["schema"] = std::move(schema);
    else
      ok["content"] = json::object{{"application/json", json::object{{"schema", std::move(schema)}}}};
    out["responses"] = json::object{{"200", std::move(ok)}};
    out["x-kubernetes-action"] = action;
    out["x-kubernetes-group-version-kind"] =
        json::object{{"group", kind.group}, {"version", kind.version}, {"kind", kind.kind}};
    return out;
  }

  std::string tag() const {
    auto group = of_.gvk.group.empty() ? std::string("core") : of_.gvk.group.substr(0, of_.gvk.group.find('.'));
    if (of_.custom) group = of_.gvk.group;
    return fmt::format("{}_{}", group, of_.gvk.version);
  }

  std::string id(std::string_view verb_text, std::string_view tail = {}) const {
    return fmt::format("{}_{}_{}{}{}", verb_text, tag(), of_.namespaced ? "Namespaced" : "", of_.gvk.kind, tail);
  }

  json::object list_operation(std::string_view tail) const {
    json::array parameters;
    for (auto& p : list_parameters)
      parameters.push_back(query(p));
    auto* list = types_.type(api::group_version_kind{of_.gvk.group, of_.gvk.version, of_.list_kind});
    auto answer = of_.custom ? of_.custom->list_name() : std::string(list ? list->name : of_.type->name);
    return operation("list", id("list", tail), of_.gvk, std::move(parameters), answer);
  }

  /// `action` is "post", "put" or "patch".
  json::object write_operation(std::string_view action, std::string_view name, const api::group_version_kind& kind,
                               const type_info& type) const {
    json::array parameters{query(dry_run), query(field_manager), query(field_validation_query)};
    std::vector<std::string_view> media{"application/json"};
    if (action == "patch") {
      parameters.push_back(query(force));
      media = {"application/json-patch+json", "application/merge-patch+json", "application/strategic-merge-patch+json",
               "application/apply-patch+yaml"};
      // kubectl chooses the type of a patch from this list.
      if (of_.custom) std::erase(media, "application/strategic-merge-patch+json");
    }
    auto out = operation(action, name, kind, std::move(parameters), type.name);
    add_body(out, action == "patch" ? std::string(meta) + "Patch" : std::string(type.name), media, true);
    return out;
  }

  json::object delete_operation(std::string_view action, std::string_view name,
                                const api::group_version_kind& kind) const {
    json::array parameters{query(dry_run)};
    for (auto& p : delete_parameters)
      parameters.push_back(query(p));
    if (action == "deletecollection")
      for (auto& p : list_parameters)
        if (p.name != "watch" && p.name != "allowWatchBookmarks") parameters.push_back(query(p));
    auto out = operation(action, name, kind, std::move(parameters), std::string(meta) + "Status");
    add_body(out, std::string(meta) + "DeleteOptions", {"application/json"}, false);
    return out;
  }

  void write_collection(json::object& out) const {
    if (of_.verbs.has(verb::list)) out["get"] = list_operation("");
    if (of_.verbs.has(verb::create)) out["post"] = write_operation("post", id("create"), of_.gvk, *of_.type);
    if (of_.verbs.has(verb::delete_collection))
      out["delete"] = delete_operation("deletecollection", id("deleteCollection"), of_.gvk);
  }

  void write_item(json::object& out, verb_set verbs, const api::group_version_kind& kind, const type_info* type,
                  std::string_view tail) const {
    if (verbs.has(verb::get)) out["get"] = operation("get", id("read", tail), kind, {}, type->name);
    if (verbs.has(verb::update)) out["put"] = write_operation("put", id("replace", tail), kind, *type);
    if (verbs.has(verb::patch)) out["patch"] = write_operation("patch", id("patch", tail), kind, *type);
    if (verbs.has(verb::remove)) out["delete"] = delete_operation("delete", id("delete", tail), kind);
  }

  json::array option_parameters(const type_info& options) const {
    json::array out;
    for (auto& field : options.fields) {
      if (field.name == "kind" || field.name == "apiVersion") continue;
      auto kind = field.value.kind;
      std::string_view type = kind == value_kind::boolean                              ? "boolean"
                              : kind == value_kind::int32 || kind == value_kind::int64 ? "integer"
                                                                                       : "string";
      out.push_back(query({field.name, type, field_descriptions::builtin().text_of(options, field.name)}));
    }
    return out;
  }

  void write_subresource(const std::string& collection, const subresource& sub) {
    auto& out = path(collection + "/{name}/" + sub.name, of_.namespaced, true);
    auto tail = sub.name;
    tail[0] = static_cast<char>(tail[0] - 32);
    if (sub.name == "log") {
      auto* options = types_.type(std::string_view("io.k8s.api.core.v1.PodLogOptions"));
      out["get"] =
          operation("get", id("read", tail), sub.kind, options ? option_parameters(*options) : json::array(), "");
    } else if (sub.kind.kind.ends_with("Options")) {
      constexpr std::tuple<verb, const char*, std::string_view> methods[] = {{verb::get, "get", "connectGet"},
                                                                             {verb::create, "post", "connectPost"},
                                                                             {verb::update, "put", "connectPut"},
                                                                             {verb::patch, "patch", "connectPatch"},
                                                                             {verb::remove, "delete", "connectDelete"}};
      for (auto& [needed, method, name] : methods)
        if (sub.verbs.has(needed))
          out[method] = operation("connect", id(name, tail), sub.kind, option_parameters(*sub.type), "");
    } else {
      if (sub.verbs.has(verb::create)) out["post"] = write_operation("post", id("create", tail), sub.kind, *sub.type);
      write_item(out, sub.verbs, sub.kind, sub.type, tail);
    }
  }

  const descriptor& of_;
  const registry& types_;
  const bool v2_;
  const openapi_version version_;
  json::object& paths_;
};

} // namespace

void add_openapi_paths(const descriptor& of, const registry& types, openapi_version version, json::object& paths) {
  path_writer(of, types, version, paths).write();
}

} // namespace troupe::policies::schema
