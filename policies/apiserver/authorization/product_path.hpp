#pragma once
#include <string>
#include <string_view>

namespace troupe::policies::authorization {

/// The path by which a request below "/troupe/v1/" is authorized. Rules can have a "*" only at the end of a path, so
/// what is done with one actor goes by the action first: "/troupe/v1/inspect/actors/17/restart" is allowed by a rule
/// for "/troupe/v1/inspect/restart/*". Every other path stands for itself.
[[nodiscard]] std::string permission_path(std::string_view path);

} // namespace troupe::policies::authorization
