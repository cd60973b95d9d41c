#include "policies/apiserver/custom_resources/custom_version.hpp"
#include "policies/api/borrowed_objects.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/jsonpath.hpp"
#include "policies/api/list_index.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/custom_resources/constraints.hpp"
#include "policies/apiserver/custom_resources/published.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/apiserver/validation/fields.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include "policies/apiserver/validation/validate.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/digest.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <limits>

namespace troupe::policies::custom_resources {

namespace {

namespace json = api::json;

json::value cell_of(kubectl::view found, std::string_view type, api::time_point now) {
  auto& value = found.value();
  if (!found) return nullptr;
  if (type == "string") return json::value(found.text());
  if (type == "integer" && value.is_double()) return static_cast<std::int64_t>(value.get_double());
  if (type == "date" && value.is_string())
    return json::value(api::parse_time(value.get_string()) ? printing::age(value.get_string(), now) : "<invalid>");
  const bool fits = type == "boolean" ? value.is_bool() : type != "date" && value.is_number();
  return fits ? value : nullptr;
}

} // namespace

printer_columns::printer_columns(const json::object& declared) : columns_{printing::name_column} {
  if (auto* more = api::array_at(declared, {"additionalPrinterColumns"})) {
    for (auto& one : *more) {
      columns_.push_back({api::string_at(one, {"name"}), api::string_at(one, {"type"}), api::string_at(one, {"format"}),
                          static_cast<int>(api::int_at(one, {"priority"})), api::string_at(one, {"description"}),
                          nullptr});
      paths_.push_back(api::string_at(one, {"jsonPath"}));
    }
  } else {
    columns_.push_back({"Age", "date", "", 0, printing::age_column.description, nullptr});
    paths_.emplace_back(".metadata.creationTimestamp");
  }
  heads_ = columns_;
}

json::array printer_columns::cells(const printing::row& of) const {
  const json::value body = of.body;
  json::array out{printing::name_cell(of)};
  for (std::size_t i = 0; i < paths_.size(); ++i) {
    auto& cell = out.emplace_back(nullptr);
    try {
      auto found = kubectl::find_by_path(body, paths_[i]);
      if (!found.empty()) cell = cell_of(found.front(), columns_[i + 1].type, of.now);
    } catch (const kubectl::failure&) { // NOLINT(bugprone-empty-catch): a path that does not fit finds nothing.
    }
  }
  return out;
}

namespace {

std::string_view accepted_name(const api::object& definition, std::string_view which) {
  return api::string_at(definition.status(), {"acceptedNames", which});
}

std::vector<std::string> accepted_names(const api::object& definition, std::string_view which) {
  std::vector<std::string> out;
  for (const auto name : validation::strings_in(api::array_at(definition.status(), {"acceptedNames", which})))
    out.emplace_back(name);
  return out;
}

schema::value_path path_in(const json::value& holder, std::string_view member) {
  auto parsed = parse_member_path(api::string_at(holder, {member}));
  return parsed ? std::move(parsed->names) : schema::value_path();
}

void check_replicas(validation::report& out, const json::object& body, const schema::value_path& path) {
  auto* count = schema::value_at(body, path);
  if (!count) return;
  const auto text = fmt::format(".{}", fmt::join(path, "."));
  const validation::field_path at(text);
  if (!count->is_int64() || count->get_int64() < 0)
    out.invalid(at, count, "should be a non-negative integer");
  else if (count->get_int64() > std::numeric_limits<std::int32_t>::max())
    out.invalid(at, count, "should be less than or equal to 2147483647");
}

void check_scale_selector(validation::report& out, const json::object& body, const json::object* old,
                          const schema::value_path& path) {
  const auto* selector = path.empty() ? nullptr : schema::value_at(body, path);
  if (!selector || selector->is_string()) return;
  // Earlier releases stored other types.
  if (const auto* stored = old ? schema::value_at(*old, path) : nullptr; stored && *stored == *selector) return;
  const auto name = fmt::format(".{}", fmt::join(path, "."));
  out.invalid(validation::field_path(name), selector, "must be a string");
}

void add_subresources(schema::descriptor& type, const json::object& declared) {
  schema::verb_set verbs;
  for (auto verb : {schema::verb::get, schema::verb::patch, schema::verb::update})
    verbs.add(verb);
  const api::group_version_kind scale{"autoscaling", "v1", "Scale"};
  if (api::object_at(declared, {"subresources", "scale"}))
    type.subresources.push_back({"scale", scale, verbs, schema::registry::builtin().type(scale)});
  if (api::object_at(declared, {"subresources", "status"}))
    type.subresources.push_back({"status", type.gvk, verbs, type.type});
  type.status_cleared_on_create = type.status_kept_on_update = type.has_status();
}

void add_selectable_fields(schema::descriptor& type, const json::object& declared) {
  type.unknown_field_message = "field label not supported: <label>";
  type.fields = {{"metadata.name", {"metadata", "name"}}, {"metadata.namespace", {"metadata", "namespace"}}};
  for (auto& field : api::list_at(declared, {"selectableFields"}))
    type.fields.push_back(
        {std::string(api::string_at(field, {"jsonPath"}, ".").substr(1)), path_in(field, "jsonPath")});
}

/// The same value as in Kubernetes: the first eight bytes of the SHA-256 of the stored group, version and kind.
std::string storage_hash(const api::object& definition, const api::group_version_kind& kind) {
  std::string_view stored;
  for (const auto& declared : validation::objects_in(api::array_at(definition.spec(), {"versions"})))
    if (api::bool_at(declared, {"storage"})) stored = api::string_at(declared, {"name"});
  const auto name = fmt::format("{}/{}/{}", kind.group, stored, kind.kind);
  return text::encode_base64(text::sha256(name).substr(0, 8));
}

schema::descriptor descriptor_of(const api::object_ptr& definition, const json::object& declared,
                                 const std::shared_ptr<std::deque<custom_version>>& versions) {
  // The versions refer to each other, so they share one lifetime.
  std::shared_ptr<const custom_version> version(versions,
                                                &versions->emplace_back(definition, declared, versions.get()));
  schema::descriptor out;
  out.gvk = out.storage_kind = version->kind();
  out.resource = out.storage = {out.gvk.group, std::string(accepted_name(*definition, "plural"))};
  out.singular = accepted_name(*definition, "singular");
  out.list_kind = accepted_name(*definition, "listKind");
  out.short_names = accepted_names(*definition, "shortNames");
  out.categories = accepted_names(*definition, "categories");
  out.namespaced = api::string_at(definition->spec(), {"scope"}) == "Namespaced";
  for (unsigned verb = 0; verb <= static_cast<unsigned>(schema::verb::watch); ++verb)
    out.verbs.add(static_cast<schema::verb>(verb));
  out.type = &version->type();
  out.custom = std::move(version);
  out.served = api::bool_at(declared, {"served"});
  out.storage_version = api::bool_at(declared, {"storage"});
  out.storage_version_hash = storage_hash(*definition, out.gvk);
  out.generation = schema::generation_rule::exact;
  out.first_generation = 1;
  out.unconditional_update = false;
  add_subresources(out, declared);
  add_selectable_fields(out, declared);
  return out;
}

bool holds(const api::object& definition, std::string_view condition) {
  auto* found = printing::condition(definition.body(), condition);
  return found && api::string_at(*found, {"status"}) == "True";
}

} // namespace

struct custom_version::compiled {
  static structural with_rules(const json::object* document) {
    auto out = read_schema(document ? *document : validation::no_object);
    compile_rules(out);
    return out;
  }
  explicit compiled(const json::object* document) : root(with_rules(document)), fields(root) {}

  structural root;
  field_types fields;
};

custom_version::custom_version(api::object_ptr definition, const json::object& declared,
                               const std::deque<custom_version>* siblings)
    : definition_(std::move(definition)), declared_(declared), siblings_(siblings),
      kind_{std::string(api::string_at(definition_->spec(), {"group"})),
            std::string(api::string_at(declared, {"name"})), std::string(accepted_name(*definition_, "kind"))},
      name_(published_name(kind_)), columns_(declared) {
  type_.name = name_;
  type_.short_name = type_.go_type = type_.kind = kind_.kind;
  type_.group = kind_.group;
  type_.version = kind_.version;
  type_.custom = this;
  if (auto* paths = api::find(declared, {"subresources", "scale"}))
    scale = {path_in(*paths, "specReplicasPath"), path_in(*paths, "statusReplicasPath"),
             path_in(*paths, "labelSelectorPath")};
}

custom_version::~custom_version() { delete compiled_.load(); }

const custom_version::compiled& custom_version::in_use() const {
  auto* there = compiled_.load(std::memory_order_acquire);
  if (there) return *there;
  // Two threads may both make it; the first one's stays.
  auto made = std::make_unique<const compiled>(api::object_at(declared_, {"schema", "openAPIV3Schema"}));
  return compiled_.compare_exchange_strong(there, made.get()) ? *made.release() : *there;
}

const custom_version* custom_version::sibling(std::string_view api_version) const {
  if (!siblings_) return nullptr;
  for (const auto& each : *siblings_)
    if (each.kind_.version == api_version.substr(api_version.find('/') + 1)) return &each;
  return nullptr;
}

bool custom_version::is_stored() const {
  return api::bool_at(declared_, {"storage"}) ||
         api::string_set(api::array_at(definition_->status(), {"storedVersions"})).contains(kind_.version);
}

const structural& custom_version::root() const { return in_use().root; }

const schema::type_info& custom_version::fields() const { return in_use().fields.root(); }

error_or<schema::conformed> custom_version::conform(json::object body) const {
  auto out = prune(std::move(body), root());
  if (!out) return out;
  if (!set_defaults(out->body, root()))
    return failure(
        fmt::format("the defaults of the schema would add more than {} bytes to the object", defaults_bytes_max));
  make_integers(out->body);
  return out;
}

void custom_version::publish(schema::openapi_version version, json::object& schemas) const {
  publish_schemas(declared_, kind_, accepted_name(*definition_, "listKind"), version, schemas);
}

void custom_version::write_v3(const schema::schema_output& output) const {
  write_v3_schemas(declared_, kind_, accepted_name(*definition_, "listKind"), output);
}

std::string custom_version::list_name() const {
  return published_name({kind_.group, kind_.version, std::string(accepted_name(*definition_, "listKind"))});
}

std::string custom_version::identity() const {
  return fmt::format("{}/{}/{}", definition_->uid(), definition_->generation(), name_);
}

api::field_errors custom_version::validate(const json::object& body, const json::object* old) const {
  constexpr validation::rules common{.finalizers = validation::finalizer_rule::any_name};
  const auto where = api::string_at(definition_->spec(), {"scope"}) == "Namespaced" ? validation::scope::namespaced
                                                                                    : validation::scope::cluster;
  api::field_errors errors;
  validation::report out(errors);
  if (auto said = api::string_at(body, {"kind"}); said != kind_.kind) {
    out.invalid(validation::field_path("kind"), said, "must be " + kind_.kind);
    return errors;
  }
  errors = old ? validation::validate_update(common, body, *old) : validation::validate_create(common, where, body);
  json::value now, before;
  api::borrowed_objects borrowed;
  borrowed.borrow(now, body);
  if (old) borrowed.borrow(before, *old);
  const validation::field_path top;
  check_constraints(errors, top, now, old ? &before : nullptr, root());
  if (api::object_at(declared_, {"subresources", "scale"})) {
    check_replicas(out, body, scale.wanted);
    check_replicas(out, body, scale.present);
    check_scale_selector(out, body, old, scale.selector);
  }
  check_rules(errors, top, now, old ? &before : nullptr, root());
  return errors;
}

std::string custom_version::deprecation_warning() const {
  if (!api::bool_at(declared_, {"deprecated"})) return {};
  if (declared_.contains("deprecationWarning")) return std::string(api::string_at(declared_, {"deprecationWarning"}));
  std::string_view better = kind_.version;
  for (const auto& other : validation::objects_in(api::array_at(definition_->spec(), {"versions"}))) {
    auto name = api::string_at(other, {"name"});
    if (api::bool_at(other, {"served"}) && !api::bool_at(other, {"deprecated"}) && schema::is_preferred(name, better))
      better = name;
  }
  auto out = fmt::format("{} {} is deprecated", kind_.api_version(), kind_.kind);
  return better == kind_.version ? out : fmt::format("{}; use {}/{} {}", out, kind_.group, better, kind_.kind);
}

std::vector<std::string> finalizer_warnings(const json::object& body, const json::object* old) {
  std::vector<std::string> out;
  const auto before = api::string_set(old ? api::array_at(*old, {"metadata", "finalizers"}) : nullptr);
  for (const auto name : validation::strings_in(api::array_at(body, {"metadata", "finalizers"}))) {
    if (validation::is_standard_or_qualified_finalizer(name) || before.contains(name)) continue;
    out.push_back(fmt::format(R"(metadata.finalizers: "{}": prefer a domain-qualified finalizer name {}to avoid )"
                              "accidental conflicts with other finalizer writers",
                              name, name.find('.') == name.npos ? "" : "including a path (/) "));
  }
  return out;
}

std::vector<schema::descriptor> descriptors_of(const api::object_ptr& definition) {
  std::vector<schema::descriptor> out;
  // Objects of a built-in type of that name lie at the same keys of the store.
  if (schema::registry::builtin().find_stored(api::parse_group_resource(definition->name()))) return out;
  if (!holds(*definition, "NamesAccepted") && !holds(*definition, "Established")) return out;
  const auto versions = std::make_shared<std::deque<custom_version>>();
  for (const auto& declared : validation::objects_in(api::array_at(definition->spec(), {"versions"})))
    out.push_back(descriptor_of(definition, declared, versions));
  return out;
}

using schema::value_kind;

const schema::type_info& field_types::record_of(const structural& of) {
  static const auto& any_resource = *schema::registry::builtin().type(api::group_version_kind{"", "v1", "ConfigMap"});
  constexpr std::string_view common[] = {"apiVersion", "kind", "metadata"};
  auto& fields = fields_.emplace_back();
  for (auto& property : of.properties)
    if (!of.is_resource || std::ranges::find(common, property.name) == std::end(common))
      fields.push_back(field_of(property));
  if (of.is_resource)
    for (auto name : common)
      fields.push_back(*any_resource.find(name));
  std::ranges::sort(fields, {}, &schema::field_info::name);
  auto& out = types_.emplace_back();
  out.fields = fields;
  // An object that declares nothing takes anything, and pruning has the last word.
  out.open = of.keeps_unknown || of.properties.empty();
  out.atomic = api::string_at(*of.source, {"x-kubernetes-map-type"}) == "atomic";
  return out;
}

const schema::value_info* field_types::element_of(const structural* of) {
  if (!of) return nullptr;
  auto& marks = marks_.emplace_back(field_of(*of));
  auto& out = elements_.emplace_back(marks.value);
  out.marks = &marks;
  return &out;
}

schema::field_info field_types::field_of(const structural& of) {
  schema::field_info out;
  out.name = of.name;
  out.pointer = true;
  if (of.default_value && !of.default_value->is_structured())
    out.default_value = defaults_.emplace_back(json::serialize(*of.default_value));
  switch (of.int_or_string ? json_type::any : of.type) {
  case json_type::object:
    out.atomic_map = api::string_at(*of.source, {"x-kubernetes-map-type"}) == "atomic";
    out.value = of.additional ? schema::value_info{value_kind::map, nullptr, element_of(of.additional.get())}
                              : schema::value_info{value_kind::object, &record_of(of)};
    break;
  case json_type::array:
    out.value = {value_kind::array, nullptr, element_of(of.items.get())};
    out.list_map_keys = of.keys;
    // Items of a set that are no scalars have no names by which they could be owned.
    if (of.list == cel::list_type::map)
      out.list = schema::list_kind::map;
    else if (of.list == cel::list_type::set && of.items && of.items->type != json_type::object &&
             of.items->type != json_type::array)
      out.list = schema::list_kind::set;
    break;
  case json_type::string:
    out.value.kind = value_kind::string;
    break;
  case json_type::integer:
    out.value.kind = value_kind::int64;
    break;
  case json_type::number:
    out.value.kind = value_kind::number;
    break;
  case json_type::boolean:
    out.value.kind = value_kind::boolean;
    break;
  case json_type::any:
    out.value.kind = of.int_or_string ? value_kind::int_or_string : value_kind::any;
    break;
  }
  return out;
}

} // namespace troupe::policies::custom_resources
