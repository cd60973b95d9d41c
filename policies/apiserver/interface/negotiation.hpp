#pragma once
#include "policies/api/status.hpp"
#include <string>
#include <string_view>

/// Unlike in Kubernetes, discovery documents, flow control rejections, and errors of exec, logs and proxies are JSON
/// even if the client prefers protobuf. YAML responses use JSON syntax, and scripts in a browser need `pretty=true` for
/// indentation. In a gzip response, data that would not shrink by half stays uncompressed.
namespace troupe::policies::routing {

/// In which encoding and shape a client wants an object, a list or a watch event.
struct representation {
  enum class encoding { json, yaml, protobuf };
  enum class shape { object, table, partial_metadata };
  encoding bytes = encoding::json;
  shape what = shape::object;
  bool beta = false; ///< `v1beta1` of meta.k8s.io was asked for

  /// As the answer names it: "application/json", "application/json;stream=watch" has the caller's suffix.
  [[nodiscard]] std::string_view content_type() const noexcept;
};

/// The first alternative of an Accept header that the server has, by quality and then by order. No header means JSON.
/// 406 with Kubernetes' text if there is none. What is no object, as a review of access, has no table.
[[nodiscard]] api::result<representation> negotiate(std::string_view accept, bool has_table = true);

/// The query parameter `pretty` decides. Without it, curl, wget and browsers receive indented JSON.
[[nodiscard]] bool wants_indented(std::string_view pretty, std::string_view user_agent);

/// Indents valid JSON by two spaces per level. Text that would grow too much, by deep nesting, is returned unchanged.
/// A part of a longer text must begin and end between values, and `depth` is its level at the beginning.
[[nodiscard]] std::string indent_json(std::string_view compact, std::size_t depth = 0);

} // namespace troupe::policies::routing
