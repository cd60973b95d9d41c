#pragma once
#include "policies/apiserver/managed_fields/compare.hpp"
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tl/expected.hpp>

/// Who owns which fields of a document, and how applying a configuration changes both.
namespace troupe::policies::managed_fields {

/// What one manager owns, in the version that it last wrote in.
struct owned {
  field_set fields;
  std::string version;
  bool applied = false; ///< by an apply; else by another write
};
/// By an identifier of the manager.
using owners = std::map<std::string, owned>;

/// A document in one version of its kind.
struct versioned {
  json::value body;
  std::string version;
};

/// What has to be known of a kind.
struct kind_rules {
  /// The document in another version; empty where that version is not known any more.
  std::function<std::optional<json::value>(const versioned&, const std::string& version)> convert;
  std::function<shape(const std::string& version)> shape_in;
  /// Takes out what cannot be owned on the way that the write came.
  std::function<field_set(field_set, const std::string& version)> ownable;
};

/// Fields that others own, by manager.
using conflicts = std::map<std::string, field_set>;

struct applied {
  json::value body;  ///< in the version of the configuration
  bool same = false; ///< as it was
  owners managers;
};

/// Merges the configuration of `manager` into `live`, which has the same version, and removes what it named last time
/// and nobody else owns. Without `force` it fails where that changes what others own.
[[nodiscard]] tl::expected<applied, conflicts> apply(const kind_rules& kind, const versioned& live,
                                                     const json::value& config, owners managers,
                                                     const std::string& manager, bool force);

/// The owners after `manager` has written `next` over `live`, by another way than an apply.
[[nodiscard]] owners updated(const kind_rules& kind, const versioned& live, const json::value& next, owners managers,
                             const std::string& manager);

/// The set as it is where lists and maps that had parts have become atomic since.
[[nodiscard]] field_set settled(field_set all, const shape& type);

} // namespace troupe::policies::managed_fields
