#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/views/networking_v1.hpp"
#include <optional>

namespace troupe::policies::ingress {

inline const api::group_resource ingresses_type{"networking.k8s.io", "ingresses"},
    classes_type{"networking.k8s.io", "ingressclasses"};
/// The type under which nodes follow `served_copy` of all ingresses. The API does not serve it.
inline const api::group_resource served_type{"troupe.dev", "servedingresses"};
/// The type of `ports_of`, for the load balancer, which must not see TLS keys.
inline const api::group_resource ports_type{"troupe.dev", "servedports"};

inline constexpr std::string_view default_mark = "ingressclass.kubernetes.io/is-default-class";

[[nodiscard]] bool is_default(networkingv1::ingress_class ingress_class);
/// The class that every cluster has.
[[nodiscard]] api::json::object own_class(bool as_default);

/// Whether it names a class of ours, or none while the default class is ours.
[[nodiscard]] bool is_served(networkingv1::ingress ingress, const api::object_table& classes);

/// The names of the Secrets in annotations. `served_copy` needs these Secrets to be complete.
[[nodiscard]] std::vector<std::string_view> annotated_secrets(networkingv1::ingress ingress);
[[nodiscard]] bool uses_secret(networkingv1::ingress ingress, std::string_view name);

/// What a node needs of an ingress: identity, `spec`, and below `secrets` the members "tls.crt" and "tls.key" of each
/// Secret that it names and that exists. Nothing if it is not served.
///
/// If the Ingress asks for access control that is not enforced, `unenforcedAnnotation` names the annotation and the
/// backends are empty. Its paths stay, so that their requests do not reach a wider path of another Ingress.
///
/// An Ingress with the class or with annotations of ingress-nginx also has `nginx`, which earlier releases ignore. It
/// has the `annotations` without their prefix, the `secrets` that they name, and a `spec` and an `unenforcedAnnotation`
/// that replace the outer ones. Its `snippets` has the text of those that nodes can translate, and again replaces
/// `unenforcedAnnotation`.
[[nodiscard]] std::optional<api::json::object> served_copy(const api::object& ingress, const api::object_table& classes,
                                                           const api::object_table& secrets);

/// Returns the protocols and ports of a served Gateway's listeners. Returns nothing for an Ingress.
[[nodiscard]] std::optional<api::json::object> ports_of(const api::object& served);

} // namespace troupe::policies::ingress
