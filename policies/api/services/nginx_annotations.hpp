#pragma once
#include "policies/api/object.hpp"
#include <string>
#include <vector>

/// What the API server and the ingress proxy both need to know about ingress-nginx.
namespace troupe::policies::ingress {

inline constexpr std::string_view nginx_prefix = "nginx.ingress.kubernetes.io/", nginx_class = "nginx";
/// The controller of the IngressClasses that Troupe serves.
inline constexpr std::string_view controller_name = "troupe.dev/ingress";

/// Whether Troupe serves the class with this name. It serves `nginx` without an IngressClass, because an object with
/// that name would make a later installation of ingress-nginx fail.
[[nodiscard]] bool serves_class(std::string_view name, const std::vector<api::object_ptr>& classes);

/// Whether the proxy does what the annotation asks for. `name` has no prefix.
[[nodiscard]] bool implements_annotation(std::string_view name, std::string_view value);

/// The warning for an annotation that is not implemented.
[[nodiscard]] std::string unimplemented_text(std::string_view name);

/// The key of an annotation with which the Ingress asks another ingress controller for authentication, for a limit on
/// client addresses, or for a plugin that may do either. Empty if it has none. With `skip_implemented`, the
/// annotations of ingress-nginx that the built-in proxy enforces do not count.
[[nodiscard]] std::string_view unenforced_access_annotation(const api::object& ingress, bool skip_implemented = false);

} // namespace troupe::policies::ingress
