#pragma once
#include "tools/kubectl/client/selection.hpp"

namespace troupe::tools::kubectl {

/// An object in detail, with what the server has about it. Kinds without a form of their own show all their fields.
[[nodiscard]] std::string describe(session& s, const item& what);
/// A pod template, as `rollout history` shows it.
[[nodiscard]] std::string describe_template(view pod);
/// Rules of roles as sorted lines with tabs, one for each resource or path.
[[nodiscard]] words rule_lines(const std::vector<view>& rules);

} // namespace troupe::tools::kubectl
