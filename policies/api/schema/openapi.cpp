#include "policies/api/schema/openapi.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/release.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/schema/openapi_paths.hpp"
#include "policies/api/schema/openapi_schema.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include "policies/text/gzip.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <set>
#include <vector>

namespace troupe::policies::schema {

namespace {

/// Raise when the generator changes what it makes of the same tables: clients cache documents by their hash.
constexpr std::string_view generator_version = "2";
constexpr std::string_view v2_path = "/openapi/v2", v2_protobuf_slot = "/openapi/v2+protobuf", v3_path = "/openapi/v3";
constexpr std::string_view meta = "io.k8s.apimachinery.pkg.apis.meta.v1.";

std::string name_of(const registry::group_version& gv) {
  return gv.group.empty() ? fmt::format("api/{}", gv.version) : fmt::format("apis/{}/{}", gv.group, gv.version);
}

std::string hash_of(const registry& types, std::string_view name) {
  auto hash = fingerprint(generator_version, fingerprint(types.fingerprint()));
  return fmt::format("{:016X}", fingerprint(name, hash));
}

static_document_ptr make(std::string body, std::string_view type, const std::string& hash, bool gzipped = true) {
  body.shrink_to_fit();
  return std::make_shared<static_document>(
      static_document{std::move(body), std::string(type), "\"" + hash + "\"", gzipped});
}

group_versions served(const registry& types) {
  group_versions out;
  for (auto& gv : types.group_versions())
    out.emplace(gv.group, gv.version);
  return out;
}

json::object document_info() { return {{"title", "Kubernetes"}, {"version", TROUPE_KUBERNETES_VERSION}}; }

/// Names of all types that are reachable from the given ones, and those themselves.
std::set<std::string_view> reachable(const registry& types, std::vector<const type_info*> open) {
  std::set<std::string_view> names;
  for (auto* type : open)
    names.insert(type->name);
  while (!open.empty()) {
    std::set<std::string_view> found;
    add_references(*open.back(), found);
    open.pop_back();
    for (auto name : found)
      if (names.insert(name).second)
        if (auto* type = types.type(name)) open.push_back(type);
  }
  return names;
}

/// What every group version refers to.
constexpr std::string_view common_types[] = {"DeleteOptions", "Status", "WatchEvent"};

std::vector<const type_info*> types_of(const registry& types, std::string_view group, std::string_view version) {
  std::vector<const type_info*> out;
  for (auto& d : types.all()) {
    if (!d.served || d.gvk.group != group || d.gvk.version != version) continue;
    if (d.custom) {
      for (auto name : {"ObjectMeta", "ListMeta"})
        out.push_back(types.type(std::string(meta) + name));
    } else {
      out.push_back(d.type);
    }
    if (auto* list = types.type(api::group_version_kind{d.gvk.group, d.gvk.version, d.list_kind})) out.push_back(list);
    for (auto& sub : d.subresources)
      if (!sub.type->custom) out.push_back(sub.type);
  }
  for (auto name : common_types)
    out.push_back(types.type(std::string(meta) + std::string(name)));
  return out;
}

/// Encodes and compresses a document one resource or type at a time, so that it is never in memory as a whole.
class document_writer {
public:
  document_writer(const registry& types, openapi_version version, bool protobuf)
      : types_(types), version_(version), protobuf_(protobuf) {}

  /// Describes `only` that group version, or all of them if it is null.
  std::string write(const registry::group_version* only) {
    std::vector<const descriptor*> resources;
    std::vector<const type_info*> roots;
    const auto is_wanted = [only](const auto& x) {
      return !only || (x.group == only->group && x.version == only->version);
    };
    for (const auto& gv : types_.group_versions())
      if (is_wanted(gv)) std::ranges::copy(types_of(types_, gv.group, gv.version), std::back_inserter(roots));
    for (const auto& each : types_.all())
      if (each.served && is_wanted(each.gvk)) resources.push_back(&each);
    auto names = reachable(types_, std::move(roots));
    names.insert("io.k8s.apimachinery.pkg.apis.meta.v1.Patch");

    const bool v2 = version_ == openapi_version::v2;
    const json::object head{{v2 ? "swagger" : "openapi", v2 ? "2.0" : "3.0.0"}, {"info", document_info()}};
    pending_ = protobuf_ ? openapi_to_protobuf(head) : json::serialize(head);
    if (!protobuf_) pending_.pop_back();
    start_section("paths", R"(,"paths":{)");
    for (const auto* each : resources)
      add([&](json::object& out) { add_openapi_paths(*each, types_, version_, out); }, {});
    start_section("definitions", v2 ? R"(},"definitions":{)" : R"(},"components":{"schemas":{)");
    const auto versions = served(types_);
    for (const auto name : names) {
      const auto* type = types_.type(name);
      add(
          [&](json::object& out) {
            out[name] = type ? openapi_schema(*type, version_, versions) : openapi_scalar(name, version_);
          },
          {});
    }
    for (const auto* each : resources)
      if (each->custom) add_custom(*each->custom);
    if (!protobuf_) pending_ += v2 ? "}}" : "}}}";
    return std::move(compressed_) + gzip_.write(pending_, true);
  }

private:
  void start_section(std::string_view name, std::string_view opening) {
    section_ = name;
    keys_.clear();
    if (!protobuf_) pending_ += opening;
  }

  /// Adds the members that `fill` creates to the current section.
  void add(const std::function<void(json::object&)>& fill, json::storage_ptr memory) {
    json::object part(std::move(memory));
    auto& members = part[section_].emplace_object();
    fill(members);
    for (auto* each = members.begin(); each != members.end();) {
      if (!start_member(each->key())) {
        each = members.erase(each);
        continue;
      }
      if (!protobuf_) api::append_json(pending_, each->value());
      ++each;
    }
    // A protobuf parser merges concatenated messages.
    if (protobuf_) pending_ += openapi_to_protobuf(part);
    compress_if_due();
  }

  void add_custom(const custom_schema& custom) {
    if (version_ == openapi_version::v2) {
      json::monotonic_resource scratch(64 << 10);
      return add([&](json::object& out) { custom.publish(version_, out); }, &scratch);
    }
    custom.write_v3([this](std::string_view name) { return start_member(name) ? &pending_ : nullptr; });
    compress_if_due();
  }

  /// Returns false for a repeated key: the schema of a CRD can have the same name as a built-in one.
  bool start_member(std::string_view key) {
    if (!keys_.emplace(key).second) return false;
    if (!protobuf_) pending_.append(keys_.size() > 1 ? "," : "").append(json::serialize(json::string_view(key))) += ':';
    return true;
  }

  void compress_if_due() {
    constexpr std::size_t part_bytes = 256 << 10;
    if (pending_.size() < part_bytes) return;
    compressed_ += gzip_.write(pending_, false);
    pending_.clear();
  }

  const registry& types_;
  openapi_version version_;
  bool protobuf_;
  std::string_view section_;
  std::set<std::string> keys_; ///< Of the current section.
  std::string pending_, compressed_;
  text::gzip_writer gzip_;
};

bool asks_for_protobuf(std::string_view accept) {
  auto json_at = accept.find("json"), protobuf_at = accept.find("proto-openapi");
  return protobuf_at != accept.npos && protobuf_at < json_at;
}

} // namespace

openapi::openapi(const registry& types) : types_(types) {
  json::object paths;
  for (auto& gv : types.group_versions()) {
    auto* remote = types.remote(gv.group, gv.version);
    if (remote && !remote->resources) continue;
    auto name = name_of(gv);
    auto path = fmt::format("{}/{}", v3_path, name);
    // What another server has changes without a word: clients must not keep it.
    auto address = remote ? path : fmt::format("{}?hash={}", path, hash_of(types, name));
    paths[name] = json::object{{"serverRelativeURL", address}};
    documents_.try_emplace(path);
  }
  documents_.try_emplace(std::string(v2_path));
  documents_.try_emplace(std::string(v2_protobuf_slot));
  index_ = make(json::serialize(json::object{{"paths", std::move(paths)}}), "application/json", hash_of(types, v3_path),
                false);
}

static_document_ptr openapi::build(std::string_view path) const {
  if (path == v2_path || path == v2_protobuf_slot) {
    const bool protobuf = path == v2_protobuf_slot;
    return make(document_writer(types_, openapi_version::v2, protobuf).write(nullptr),
                protobuf ? openapi_protobuf_type : "application/json", hash_of(types_, path));
  }
  for (auto& gv : types_.group_versions())
    if (auto name = name_of(gv); path == fmt::format("{}/{}", v3_path, name))
      return make(document_writer(types_, openapi_version::v3, false).write(&gv), "application/json",
                  hash_of(types_, name));
  return nullptr;
}

static_document_ptr openapi::answer(std::string_view path, std::string_view accept) const {
  if (path == v3_path) return index_;
  if (path == v2_path && asks_for_protobuf(accept)) path = v2_protobuf_slot;
  auto found = documents_.find(path);
  if (found == documents_.end()) return nullptr;
  auto document = found->second.load(std::memory_order_acquire);
  if (!document) {
    document = build(path);
    found->second.store(document, std::memory_order_release);
  }
  return document;
}

// Field numbers are those of gnostic's OpenAPIv2.proto.

namespace json = boost::json;

namespace {

std::string_view text_of(const json::object& from, std::string_view name) { return api::string_at(from, {name}); }

void put_text(std::string& out, std::uint32_t number, const json::object& from, std::string_view name) {
  if (auto text = text_of(from, name); !text.empty()) wire_writer(out).bytes(number, text);
}

void put_texts(std::string& out, std::uint32_t number, const json::object& from, std::string_view name) {
  for (auto& item : api::list_at(from, {name}))
    wire_writer(out).bytes(number, item.get_string());
}

void put_flag(std::string& out, std::uint32_t number, const json::object& from, std::string_view name) {
  if (api::bool_at(from, {name})) wire_writer(out).number(number, 1);
}

std::string wrapped(std::uint32_t number, std::string_view message) {
  std::string out;
  wire_writer(out).bytes(number, message);
  return out;
}

/// `Any` {2: yaml}: JSON text is YAML, too.
std::string any(const json::value& value) { return wrapped(2, json::serialize(value)); }

/// A pair of name and message, as all maps of gnostic are.
std::string named(std::string_view name, std::string_view message) {
  auto out = wrapped(1, name);
  wire_writer(out).bytes(2, message);
  return out;
}

void put_extensions(std::string& out, std::uint32_t number, const json::object& from) {
  for (auto& member : from)
    if (member.key().starts_with("x-")) wire_writer(out).bytes(number, named(member.key(), any(member.value())));
}

std::string schema(const json::object& from) {
  std::string out;
  wire_writer to(out);
  put_text(out, 1, from, "$ref");
  put_text(out, 2, from, "format");
  put_text(out, 4, from, "description");
  if (auto* value = from.if_contains("default")) to.bytes(5, any(*value));
  put_texts(out, 19, from, "required");
  if (auto* values = from.if_contains("enum"))
    for (auto& value : values->get_array())
      to.bytes(20, any(value));
  if (auto* values = from.if_contains("additionalProperties")) {
    std::string allowed;
    if (values->is_bool()) wire_writer(allowed).number(2, values->get_bool());
    to.bytes(21, values->is_object() ? wrapped(1, schema(values->get_object())) : allowed);
  }
  if (auto type = text_of(from, "type"); !type.empty()) to.bytes(22, wrapped(1, type));
  if (auto* items = from.if_contains("items")) to.bytes(23, wrapped(1, schema(items->get_object())));
  if (auto* members = from.if_contains("properties")) {
    std::string properties;
    for (auto& member : members->get_object())
      wire_writer(properties).bytes(1, named(member.key(), schema(member.value().get_object())));
    to.bytes(25, properties);
  }
  put_extensions(out, 31, from);
  return out;
}

/// ParametersItem {1: Parameter {1: body} or {2: NonBodyParameter {3: query} or {4: path}}}.
std::string parameter(const json::object& from) {
  std::string out;
  auto in = text_of(from, "in");
  if (in == "body") {
    put_text(out, 1, from, "description");
    put_text(out, 2, from, "name");
    put_text(out, 3, from, "in");
    put_flag(out, 4, from, "required");
    wire_writer(out).bytes(5, schema(from.at("schema").get_object()));
    return wrapped(1, wrapped(1, out));
  }
  put_flag(out, 1, from, "required");
  put_text(out, 2, from, "in");
  put_text(out, 3, from, "description");
  put_text(out, 4, from, "name");
  // Path parameters lack `allowEmptyValue`, so their numbers are one less from here on.
  const bool path = in == "path";
  put_text(out, path ? 5 : 6, from, "type");
  return wrapped(1, wrapped(2, wrapped(path ? 4 : 3, out)));
}

void put_parameters(std::string& out, std::uint32_t number, const json::object& from) {
  for (auto& item : api::list_at(from, {"parameters"}))
    wire_writer(out).bytes(number, parameter(item.get_object()));
}

std::string responses(const json::object& from) {
  std::string out;
  for (auto& member : from) {
    auto& answer = member.value().get_object();
    std::string response;
    put_text(response, 1, answer, "description");
    if (auto* body = answer.if_contains("schema"))
      wire_writer(response).bytes(2, wrapped(1, schema(body->get_object())));
    wire_writer(out).bytes(1, named(member.key(), wrapped(1, response)));
  }
  return out;
}

std::string operation(const json::object& from) {
  std::string out;
  put_texts(out, 1, from, "tags");
  put_text(out, 3, from, "description");
  put_text(out, 5, from, "operationId");
  put_texts(out, 6, from, "produces");
  put_texts(out, 7, from, "consumes");
  put_parameters(out, 8, from);
  wire_writer(out).bytes(9, responses(from.at("responses").get_object()));
  put_extensions(out, 13, from);
  return out;
}

std::string path_item(const json::object& from) {
  constexpr std::pair<std::string_view, std::uint32_t> methods[] = {
      {"get", 2}, {"put", 3}, {"post", 4}, {"delete", 5}, {"patch", 8}};
  std::string out;
  for (auto& [name, number] : methods)
    if (auto* value = from.if_contains(name)) wire_writer(out).bytes(number, operation(value->get_object()));
  put_parameters(out, 9, from);
  return out;
}

} // namespace

std::string openapi_to_protobuf(const json::object& document) {
  std::string out, info, paths, definitions;
  wire_writer to(out);
  put_text(out, 1, document, "swagger");
  if (const auto* members = api::object_at(document, {"info"})) {
    put_text(info, 1, *members, "title");
    put_text(info, 2, *members, "version");
    to.bytes(2, info);
  }
  if (const auto* members = api::object_at(document, {"paths"})) {
    for (const auto& member : *members)
      wire_writer(paths).bytes(2, named(member.key(), path_item(member.value().get_object())));
    to.bytes(8, paths);
  }
  if (const auto* members = api::object_at(document, {"definitions"})) {
    for (const auto& member : *members)
      wire_writer(definitions).bytes(1, named(member.key(), schema(member.value().get_object())));
    to.bytes(9, definitions);
  }
  return out;
}

} // namespace troupe::policies::schema
