#pragma once
#include "policies/api/status.hpp"
#include "policies/framework/capacity/pressure.hpp"
#include <span>

/// Limits how much a write may add to an object and to the cluster's data.
namespace troupe::policies::pipeline {

/// The same as the limit of a request body.
inline constexpr std::int64_t object_bytes_max = std::int64_t{3} << 20;

/// A write that has passed admission and validation.
struct proposed_write {
  const api::group_resource& type;
  const api::object_key& key;
  const api::json::object& body;
  const api::json::object* old_body = nullptr; ///< Null on create
  std::string_view subresource{}, user{};
  bool in_process = false; ///< One of Troupe's components sent it.
  bool deletes = false;    ///< It marks the object for deletion.
};

/// Rejects a write that grows an object beyond `object_bytes_max`. A larger object can still shrink or be deleted.
[[nodiscard]] api::result<void> check_object_size(const proposed_write& write);

/// Rejects a write that adds data although a host is close to a limit. `type_bytes` is the size of the existing objects
/// with the same type and namespace.
[[nodiscard]] api::result<void> check_capacity(const proposed_write& write, std::int64_t type_bytes,
                                               std::span<const capacity::restriction> restrictions);

} // namespace troupe::policies::pipeline
