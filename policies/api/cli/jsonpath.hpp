#pragma once
#include "policies/api/cli/view.hpp"

/// Kubernetes' JSONPath. What is wrong with an expression is thrown as a `failure`.
namespace troupe::policies::kubectl {

/// What one expression finds: ".items[*].metadata.name", with or without braces and the first dot.
[[nodiscard]] std::vector<view> find_by_path(view root, std::string_view expression, bool allow_missing = true);

struct jsonpath_options {
  bool allow_missing = true;
  bool as_json = false;
};
/// A template: text, expressions in braces, `{range …}` and `{end}`.
[[nodiscard]] std::string render_jsonpath(view root, std::string_view source, jsonpath_options options = {});

} // namespace troupe::policies::kubectl
