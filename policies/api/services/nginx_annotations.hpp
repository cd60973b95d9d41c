#pragma once
#include "policies/api/object.hpp"
#include "policies/api/services/nginx_snippet.hpp"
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

/// Returns the warning for an annotation that has no effect or only a part of it, or an empty string.
[[nodiscard]] std::string annotation_warning(std::string_view name, std::string_view value);

/// What the proxy of a node enforces. Each release adds to that of the previous one.
enum class enforcement : std::uint8_t { nothing, annotations, annotations_and_snippets };

/// The key of an annotation with which the Ingress asks another ingress controller for authentication, for a limit on
/// client addresses, or for a plugin that may do either. Empty if it has none that is not `enforced`.
[[nodiscard]] std::string_view unenforced_access_annotation(const api::object& ingress,
                                                            enforcement enforced = enforcement::nothing);

/// Whether the directives that `translate_snippet` does not translate may restrict access.
[[nodiscard]] bool has_unenforced_restriction(const nginx_snippet& snippet);

} // namespace troupe::policies::ingress
