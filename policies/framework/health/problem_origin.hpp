#pragma once
#include "policies/framework/health/problem.hpp"
#include "policies/framework/outside_text.hpp"
#include <optional>

/// Decides whose text the cause of a problem can quote. It needs only the reason and the subject, so it also applies to
/// the problems of other releases.
namespace troupe::policies::health {

/// An object in the form "deployments.apps/shop/web" or "nodes/a".
struct object_path {
  std::string group, resource, ns;
};
[[nodiscard]] std::optional<object_path> parse_object_path(std::string_view path);

struct cause_origin {
  /// Unset if the cause can quote any namespace or the host's files.
  std::optional<object_path> object;
  secrecy content = secrecy::none;
};
/// Returns nothing if the cause has only Troupe's own text.
[[nodiscard]] std::optional<cause_origin> origin_of_cause(std::string_view reason, std::string_view subject);

[[nodiscard]] std::string cause_for_log(const problem_text& found);

} // namespace troupe::policies::health
