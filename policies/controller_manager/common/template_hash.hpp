#pragma once
#include "policies/api/object.hpp"
#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace troupe::policies::controllers {

/// The label that tells the pods of one template from those of another.
inline constexpr std::string_view template_hash_label = "pod-template-hash";

/// The name suffix of a new ReplicaSet or ControllerRevision: FNV-1a over the template's canonical form (members
/// sorted, empty ones left out) and the collision count. It has Kubernetes' format, which log collectors match: the
/// digits of a 32-bit number, written with the characters 456789bcdf.
///
/// Earlier versions used a larger alphabet. If one of `pods` is labeled with that hash, it is returned instead, so that
/// recreating a deleted ReplicaSet or ControllerRevision does not replace the pod.
[[nodiscard]] std::string template_hash(const boost::json::object& pod_template, std::optional<std::int64_t> collisions,
                                        std::span<const api::object_ptr> pods = {});

/// Joins an owner's name and a hash. A long name is shortened, so that the result is a valid name.
[[nodiscard]] std::string name_with_hash(std::string_view owner, std::string_view hash);

/// Whether two templates are the same but for the hash label.
[[nodiscard]] bool same_template(const boost::json::object& a, const boost::json::object& b);

} // namespace troupe::policies::controllers
