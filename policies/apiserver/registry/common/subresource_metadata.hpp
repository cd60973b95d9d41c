#pragma once
#include "policies/apiserver/strategy/strategy.hpp"

namespace troupe::policies::strategy {

/// An update hook for subresources whose permission must not allow changes to the object's metadata.
inline void keep_metadata_in_subresource(std::string_view subresource, json::object& body, const json::object& old,
                                         const context&) {
  if (subresource.empty()) return;
  for (const auto* field : {"labels", "annotations", "finalizers", "ownerReferences"})
    take(api::ensure_object(body, {"metadata"}), api::object_or_empty(old, {"metadata"}), field);
}

} // namespace troupe::policies::strategy
