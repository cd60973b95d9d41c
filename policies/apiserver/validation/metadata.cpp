#include "policies/apiserver/validation/metadata.hpp"
#include "policies/api/list_index.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

constexpr std::size_t annotations_bytes_max = 256 * 1024;
constexpr field_path metadata_at("metadata");

void check_owner(report& out, const field_path& at, const json::object& owner) {
  auto version = api::string_at(owner, {"apiVersion"}), kind = api::string_at(owner, {"kind"});
  auto slash = version.find('/');
  if (version.substr(slash == std::string_view::npos ? 0 : slash + 1).empty())
    out.invalid(at / "apiVersion", version, "version must not be empty");
  if (kind.empty()) out.invalid(at / "kind", kind, "must not be empty");
  for (auto name : {"name", "uid"})
    if (api::string_at(owner, {name}).empty()) out.invalid(at / name, std::string_view(), "must not be empty");
  if (version == "v1" && kind == "Event")
    out.invalid_shown(at, json::serialize(owner), "/v1, Kind=Event is disallowed from being an owner");
}

void check_owners(report& out, const json::array* owners) {
  auto at = metadata_at / "ownerReferences";
  std::string controller;
  for (const auto& owner : objects_in(owners)) {
    check_owner(out, at, owner);
    if (!api::bool_at(owner, {"controller"})) continue;
    auto name = fmt::format("{}/{}", api::string_at(owner, {"kind"}), api::string_at(owner, {"name"}));
    if (controller.empty())
      controller = name;
    else if (!out.full())
      out.invalid_shown(
          at, json::serialize(*owners),
          fmt::format("Only one reference can have Controller set to true. Found \"true\" in references for {} and {}",
                      controller, name));
  }
}

void check_finalizers(report& out, const json::array* finalizers) {
  auto at = metadata_at / "finalizers";
  bool orphan = false, foreground = false;
  for (const auto name : strings_in(finalizers)) {
    out.invalid(at, name, is_qualified_name(name));
    orphan |= name == "orphan";
    foreground |= name == "foregroundDeletion";
  }
  if (orphan && foreground) {
    json::value list(*finalizers);
    out.invalid_shown(at, shown(&list), "finalizer orphan and foregroundDeletion cannot be both set");
  }
}

/// Standard names, or names with a domain.
void check_finalizer_domains(report& out, const json::array* finalizers) {
  for (const auto& [name_at, name] : strings_in(metadata_at / "finalizers", finalizers))
    if (!is_standard_or_qualified_finalizer(name))
      out.invalid(name_at, name, "name is neither a standard finalizer name nor is it fully qualified");
}

void check_managed_fields(report& out, const json::array* entries) {
  for (const auto& [at, entry] : objects_in(metadata_at / "managedFields", entries)) {
    auto operation = api::string_at(entry, {"operation"}), type = api::string_at(entry, {"fieldsType"});
    if (operation != "Apply" && operation != "Update")
      out.invalid(at / "operation", operation, "must be `Apply` or `Update`");
    if (!type.empty() && type != "FieldsV1") out.invalid(at / "fieldsType", type, "must be `FieldsV1`");
    if (api::string_at(entry, {"manager"}).size() > 128) out.too_long(at / "manager", 128);
    if (api::string_at(entry, {"subresource"}).size() > 256) out.too_long(at / "subresource", 256);
  }
}

/// The rules that hold on create and on update alike.
void check_collections(report& out, const json::object& metadata) {
  check_labels(out, metadata_at / "labels", api::object_at(metadata, {"labels"}));
  check_annotations(out, metadata_at / "annotations", api::object_at(metadata, {"annotations"}));
  check_owners(out, api::array_at(metadata, {"ownerReferences"}));
}

void check_no_new_finalizers(report& out, const json::object& metadata, const json::object& old) {
  const auto before = api::string_set(api::array_at(old, {"finalizers"}));
  std::set<std::string_view> added;
  for (const auto name : strings_in(api::array_at(metadata, {"finalizers"})))
    if (!before.contains(name)) added.insert(name);
  if (added.empty()) return;
  std::string list;
  for (auto name : added)
    list += (list.empty() ? "" : ", ") + shown(name);
  out.forbidden(
      metadata_at / "finalizers",
      fmt::format("no new finalizers can be added if the object is being deleted, found new finalizers []string{{{}}}",
                  list));
}

} // namespace

messages is_long_name(std::string_view text) {
  auto out = is_dns_subdomain(text);
  constexpr std::string_view counted = " characters";
  for (auto& message : out)
    if (message.starts_with("must be no more than") && message.ends_with(counted))
      message.replace(message.size() - counted.size(), counted.size(), " bytes");
  return out;
}

void check_labels(report& out, const field_path& at, const json::object* labels) {
  for (const auto [key, value] : api::string_map(labels)) {
    out.invalid(at, key, is_qualified_name(key));
    out.invalid(at, value, is_label_value(value));
  }
}

void check_annotations(report& out, const field_path& at, const json::object* annotations) {
  std::size_t bytes = 0;
  for (const auto [key, value] : api::string_map(annotations)) {
    out.invalid(at, key, is_qualified_name(text::lower(key)));
    bytes += key.size() + value.size();
  }
  if (bytes > annotations_bytes_max) out.too_long(at, annotations_bytes_max);
}

bool is_standard_or_qualified_finalizer(std::string_view name) {
  return name.find('/') != name.npos || name == "kubernetes" || name == "orphan" || name == "foregroundDeletion";
}

void check_finalizer_name(report& out, const field_path& at, std::string_view name) {
  out.invalid(at, name, is_qualified_name(name));
  if (!is_standard_or_qualified_finalizer(name))
    out.invalid(at, name, "name is neither a standard finalizer name nor is it fully qualified");
}

void check_metadata(report& out, const json::object& metadata, name_rule rule, scope where,
                    finalizer_rule finalizer_names) {
  auto generate = api::string_at(metadata, {"generateName"});
  if (!generate.empty()) out.invalid(metadata_at / "generateName", generate, rule(masked_trailing_dash(generate)));
  check_required_name(out, metadata_at / "name", api::string_at(metadata, {"name"}), rule,
                      "name or generateName is required");
  auto ns = api::string_at(metadata, {"namespace"});
  if (where == scope::namespaced) {
    check_required_name(out, metadata_at / "namespace", ns, is_dns_label);
  } else if (!ns.empty()) {
    out.forbidden(metadata_at / "namespace", "not allowed on this type");
  }
  check_not_negative(out, int_field(metadata_at / "generation", metadata.if_contains("generation")));
  check_collections(out, metadata);
  auto* finalizers = api::array_at(metadata, {"finalizers"});
  check_finalizers(out, finalizers);
  check_managed_fields(out, api::array_at(metadata, {"managedFields"}));
  if (finalizer_names == finalizer_rule::with_domain) check_finalizer_domains(out, finalizers);
}

void check_metadata_update(report& out, const json::object& metadata, const json::object& old,
                           finalizer_rule finalizer_names) {
  auto* finalizers = api::array_at(metadata, {"finalizers"});
  check_collections(out, metadata);
  check_finalizers(out, finalizers);
  check_managed_fields(out, api::array_at(metadata, {"managedFields"}));
  if (old.contains("deletionTimestamp")) check_no_new_finalizers(out, metadata, old);
  if (api::string_at(metadata, {"resourceVersion"}).empty())
    out.invalid(metadata_at / "resourceVersion", std::string_view(), "must be specified for an update");
  if (auto generation = api::int_at(metadata, {"generation"}); generation < api::int_at(old, {"generation"}))
    out.invalid(metadata_at / "generation", generation, "must not be decremented");
  for (auto name : {"name", "namespace", "uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds"})
    check_immutable(out, metadata_at / name, metadata.if_contains(name), old.if_contains(name));
  if (finalizer_names == finalizer_rule::with_domain) check_finalizer_domains(out, finalizers);
}

} // namespace troupe::policies::validation
