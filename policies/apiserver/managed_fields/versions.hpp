#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/managed_fields/owners.hpp"
#include <optional>
#include <vector>

namespace troupe::policies::managed_fields {

class conversion_cache;

/// The type under which the same objects are served in that version ("apps/v1"); null if they are not.
[[nodiscard]] const schema::descriptor* in_version(const schema::descriptor& type, std::string_view version);

/// A stored document as the type serves it.
[[nodiscard]] json::object served(const schema::descriptor& type, const json::object& stored);
/// An object of which nothing is known yet.
[[nodiscard]] json::object nothing(const schema::descriptor& type);

/// For writes of the type or of its subresource.
[[nodiscard]] kind_rules rules_of(const schema::descriptor& type, std::string_view subresource,
                                  conversion_cache* conversions = nullptr);

/// The results of a CRD's conversion webhook during one write. The algorithms of this directory cannot wait for a
/// webhook. Their caller discards their result while a conversion is `missing`, provides it, and runs them again.
class conversion_cache {
public:
  struct conversion {
    schema::descriptor_ptr to{};
    api::object_ptr input{}, output{};
  };

  /// `live` is the object that the write replaces.
  conversion_cache(schema::registry_ptr types, schema::descriptor_ptr type, api::object_ptr live);

  /// A version that was removed from the CRD is treated as the version of the write.
  [[nodiscard]] const schema::descriptor& type_in(std::string_view api_version) const;
  /// Returns the document without managedFields, or nothing if the conversion is missing.
  [[nodiscard]] std::optional<api::json::object> convert(api::json::object body, std::string_view from,
                                                         std::string_view to);

  /// The first conversion that was requested and is not known, or null.
  [[nodiscard]] const conversion* missing() const;
  /// Completes the missing conversion. Fails if the cache would become too large.
  [[nodiscard]] api::result<void> provide(api::object_ptr output);

private:
  schema::registry_ptr types_;
  schema::descriptor_ptr type_;
  api::object_ptr live_;
  std::vector<conversion> conversions_; ///< Only the last one can lack its output.
  std::size_t bytes_ = 0;
};

} // namespace troupe::policies::managed_fields
