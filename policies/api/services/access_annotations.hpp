#pragma once
#include "policies/api/object.hpp"

namespace troupe::policies::ingress {

/// The key of an annotation with which the Ingress asks another ingress controller for authentication, for a limit on
/// client addresses, or for a plugin that may do either. Empty if it has none. With `skip_implemented`, the
/// annotations of ingress-nginx that the built-in proxy enforces do not count.
[[nodiscard]] std::string_view unenforced_access_annotation(const api::object& ingress, bool skip_implemented = false);

} // namespace troupe::policies::ingress
