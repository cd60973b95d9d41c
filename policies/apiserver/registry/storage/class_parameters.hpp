#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"

// Shared by StorageClass and VolumeAttributesClass.
namespace troupe::policies::kinds {

/// A driver or a provisioner: a qualified name in any case.
inline void check_driver(report& out, const string_field& name) {
  if (name.empty()) return out.required(name);
  const auto lower = text::lower(*name);
  out.invalid(name, lower, is_qualified_name(lower));
}

inline void check_parameters(report& out, const json::object* parameters) {
  constexpr std::size_t count_max = 512, bytes_max = std::size_t{256} * 1024;
  constexpr field_path at("parameters");
  if (!parameters) return;
  if (parameters->size() > count_max) out.too_long(at, count_max);
  std::size_t bytes = 0;
  for (const auto [key, value] : api::string_map(parameters)) {
    if (key.empty()) out.invalid(at, key, "field can not be empty.");
    bytes += key.size() + value.size();
  }
  if (bytes > bytes_max) out.too_long(at, bytes_max);
}

} // namespace troupe::policies::kinds
