#pragma once
#include "policies/api/object.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/type.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/apiserver/printing/table.hpp"
#include "policies/text/error.hpp"
#include <atomic>
#include <deque>
#include <memory>
#include <string_view>
#include <vector>

/// Unlike in Kubernetes, a read in any version of `status.storedVersions` adds that version's defaults, and server-side
/// apply compares fields by name if a manager's version was removed. An unknown `format` or an unchanged invalid value
/// causes no warning, /scale has no Table format, and a wrong UID can return 409 instead of 422.
namespace troupe::policies::custom_resources {

/// What `kubectl get` shows of one version: the name, then `additionalPrinterColumns` or else the age.
class printer_columns {
public:
  /// Views `declared`, one of the definition's versions.
  explicit printer_columns(const api::json::object& declared);
  printer_columns(const printer_columns&) = delete;
  printer_columns& operator=(const printer_columns&) = delete;

  [[nodiscard]] const printing::columns& heads() const noexcept { return heads_; }
  /// Null where an object has nothing of the column's type.
  [[nodiscard]] api::json::array cells(const printing::row& of) const;

private:
  std::vector<printing::column> columns_;
  std::vector<std::string_view> paths_; ///< of those after the name
  printing::columns heads_;
};

struct structural;

/// One version of a custom resource, as one state of its definition has it. The schema is read when the first object
/// meets it: most types of a cluster are never used.
class custom_version final : public schema::custom_schema {
public:
  /// `declared` is one of `spec.versions` of the definition. `siblings` holds all versions, including this one.
  custom_version(api::object_ptr definition, const api::json::object& declared,
                 const std::deque<custom_version>* siblings = nullptr);
  ~custom_version() override;

  [[nodiscard]] error_or<schema::conformed> conform(api::json::object body) const override;
  [[nodiscard]] const schema::type_info& fields() const override;
  void publish(schema::openapi_version version, api::json::object& schemas) const override;
  void write_v3(const schema::schema_output& output) const override;
  [[nodiscard]] std::string list_name() const override;
  [[nodiscard]] std::string identity() const override;

  /// What is wrong with an object that was conformed and prepared; `old` is null for a new one.
  [[nodiscard]] api::field_errors validate(const api::json::object& body, const api::json::object* old) const;
  /// What clients of this version are told; empty unless it is deprecated.
  [[nodiscard]] std::string deprecation_warning() const;

  /// Returns null if the CRD has no such version.
  [[nodiscard]] const custom_version* sibling(std::string_view api_version) const;
  /// Whether the store can have objects in this version.
  [[nodiscard]] bool is_stored() const;

  [[nodiscard]] const api::object& definition() const noexcept { return *definition_; }
  [[nodiscard]] const structural& root() const;
  [[nodiscard]] const schema::type_info& type() const noexcept { return type_; }
  [[nodiscard]] const api::group_version_kind& kind() const noexcept { return kind_; }
  [[nodiscard]] const printer_columns& columns() const noexcept { return columns_; }

private:
  struct compiled;
  [[nodiscard]] const compiled& in_use() const;

  api::object_ptr definition_;
  const api::json::object& declared_;
  const std::deque<custom_version>* siblings_;
  api::group_version_kind kind_;
  std::string name_;
  schema::type_info type_;
  printer_columns columns_;
  mutable std::atomic<const compiled*> compiled_{nullptr};
};

/// Of a type that is a custom resource.
[[nodiscard]] inline const custom_version& version_of(const schema::descriptor& type) noexcept {
  return static_cast<const custom_version&>(*type.custom);
}

/// About finalizers without a domain that a custom object gets; `old` is null for a new one.
[[nodiscard]] std::vector<std::string> finalizer_warnings(const api::json::object& body, const api::json::object* old);

/// The types of a definition, one for each of its versions; none before its names were accepted.
[[nodiscard]] std::vector<schema::descriptor> descriptors_of(const api::object_ptr& definition);

/// A schema in the form of the tables of built-in types, as far as server-side apply asks them. Views the schema.
class field_types {
public:
  explicit field_types(const structural& root) : root_(record_of(root)) {}
  field_types(const field_types&) = delete;
  field_types& operator=(const field_types&) = delete;

  [[nodiscard]] const schema::type_info& root() const noexcept { return root_; }

private:
  const schema::type_info& record_of(const structural& of);
  schema::field_info field_of(const structural& of);
  const schema::value_info* element_of(const structural* of);

  // These point to each other.
  std::deque<schema::type_info> types_;
  std::deque<std::vector<schema::field_info>> fields_;
  std::deque<schema::field_info> marks_;
  std::deque<schema::value_info> elements_;
  std::deque<std::string> defaults_;
  const schema::type_info& root_;
};

} // namespace troupe::policies::custom_resources
