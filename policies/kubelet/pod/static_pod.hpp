#pragma once
#include "policies/api/object.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

/// Pods that a node runs because a file on its disk says so, and the objects by which the API shows them: mirror pods.
namespace troupe::policies::static_pods {

inline constexpr std::string_view mirror_annotation = "kubernetes.io/config.mirror",
                                  source_annotation = "kubernetes.io/config.source",
                                  hash_annotation = "kubernetes.io/config.hash";

/// The pod that a document describes, as a node runs it: with defaults, named after the node, and with a uid made of
/// its content. The error says what is wrong with it.
[[nodiscard]] error_or<api::object_ptr> read(const api::json::value& document, std::string_view file,
                                             std::string_view node);

[[nodiscard]] bool is_mirror(const api::object& pod);
/// Whether the mirror pod is that of this version of the pod.
[[nodiscard]] bool shows(const api::object& mirror, const api::object& pod);
/// Whether two readings of a file are the same pod.
[[nodiscard]] bool same(const api::object& a, const api::object& b);

/// What the API is to be told of a pod. `node`: its Node, which owns it.
[[nodiscard]] api::json::object mirror_of(const api::object& pod, const api::object& node);
/// A merge patch that brings the status of the mirror pod up to date; empty if it is.
[[nodiscard]] api::json::object status_changes(const api::object& mirror, const api::object& pod);

/// The pod with a part of its status changed, as its node keeps it.
[[nodiscard]] api::object_ptr with_status(const api::object& pod, const api::json::object& changes);
/// The pod as one that somebody deletes at that time.
[[nodiscard]] api::object_ptr deleted(const api::object& pod, std::string_view time);

} // namespace troupe::policies::static_pods
