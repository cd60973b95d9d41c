#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

/// Whose source it is: some types have other rules in a PersistentVolume, which lives in no namespace.
struct volume_owner {
  std::string_view name; ///< of the volume
  bool persistent = false;
};

/// Where in an object a source is named by complaints about it; for two types Kubernetes has other words there.
[[nodiscard]] std::string_view rule_place(std::string_view type) noexcept;
/// The same for the complaint that there is more than one source.
[[nodiscard]] std::string_view surplus_place(std::string_view type) noexcept;

/// The rules of a source that is kept outside of the node, by its type; other types have none here.
void check_remote_source(report& out, const field_path& at, std::string_view type, const json::object& source,
                         const volume_owner& owner);

} // namespace troupe::policies::validation
