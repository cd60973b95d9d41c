#pragma once
#include "policies/api/object.hpp"

namespace troupe::policies::ingress {

/// The key of an annotation with which the Ingress asks another ingress controller for authentication, for a limit on
/// client addresses, or for a plugin that may do either. Empty if it has none. The built-in proxy enforces none of
/// these.
[[nodiscard]] std::string_view unenforced_access_annotation(const api::object& ingress);

} // namespace troupe::policies::ingress
