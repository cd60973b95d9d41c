#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::ingress {

bool serves_class(std::string_view name, const std::vector<api::object_ptr>& classes) {
  bool enabled = false, installed = false;
  for (const auto& each : classes) {
    const auto controller = networkingv1::ingress_class(*each).spec().controller();
    if (each->name() == name) return controller == controller_name;
    enabled = enabled || controller == controller_name;
    // ingress-nginx also serves the class annotation "nginx" if its IngressClass has another name.
    installed = installed || controller == "k8s.io/ingress-nginx";
  }
  return name == nginx_class && enabled && !installed;
}

bool implements_annotation(std::string_view name, std::string_view value) {
  // An entry with a value describes what the proxy always does.
  static const auto implemented = text::split(
      "affinity affinity-canary-behavior affinity-mode=persistent allowlist-source-range app-root "
      "auth-always-set-cookie auth-method auth-realm auth-request-redirect auth-response-headers auth-secret "
      "auth-secret-type auth-signin auth-signin-redirect-param auth-tls-error-page "
      "auth-tls-pass-certificate-to-upstream auth-tls-secret auth-tls-verify-client auth-type=basic auth-url "
      "backend-protocol canary canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value "
      "canary-weight canary-weight-total cors-allow-credentials cors-allow-headers cors-allow-methods "
      "cors-allow-origin cors-expose-headers cors-max-age custom-http-errors= default-backend denylist-source-range "
      "enable-access-log=false enable-cors enable-global-auth=false force-ssl-redirect from-to-www-redirect "
      "limit-allowlist limit-burst-multiplier limit-connections limit-rpm limit-rps limit-whitelist "
      "load-balance=round_robin permanent-redirect permanent-redirect-code proxy-body-size proxy-buffer-size "
      "proxy-buffering=off proxy-connect-timeout proxy-http-version=1.1 proxy-read-timeout proxy-request-buffering=off "
      "proxy-send-timeout proxy-ssl-name proxy-ssl-secret proxy-ssl-server-name proxy-ssl-verify rewrite-target "
      "satisfy server-alias service-upstream=false session-cookie-domain session-cookie-expires session-cookie-max-age "
      "session-cookie-name session-cookie-path session-cookie-samesite session-cookie-secure ssl-passthrough=false "
      "ssl-redirect temporal-redirect temporal-redirect-code upstream-vhost use-regex whitelist-source-range "
      "x-forwarded-prefix",
      ' ');
  const auto with_value = std::string(name).append("=").append(value);
  return std::ranges::any_of(implemented, [&](auto entry) { return entry == name || entry == with_value; });
}

std::string unimplemented_text(std::string_view name) {
  return std::string("annotation ")
      .append(nginx_prefix)
      .append(name)
      .append(name.ends_with("snippet") ? " has no effect: Troupe's ingress proxy never runs snippets"
                                        : " has no effect: Troupe's ingress proxy does not implement it");
}

} // namespace troupe::policies::ingress
