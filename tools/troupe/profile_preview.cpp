#include "tools/troupe/profile_preview.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/pod_security/hardening_preview.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::tools {

namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 11> previewed_kinds{
    {{"Namespace", "/api/v1/namespaces"},
     {"Deployment", "/apis/apps/v1/deployments"},
     {"StatefulSet", "/apis/apps/v1/statefulsets"},
     {"DaemonSet", "/apis/apps/v1/daemonsets"},
     {"CronJob", "/apis/batch/v1/cronjobs"},
     {"Job", "/apis/batch/v1/jobs"},
     {"ReplicaSet", "/apis/apps/v1/replicasets"},
     {"ReplicationController", "/api/v1/replicationcontrollers"},
     {"Pod", "/api/v1/pods"},
     {"Service", "/api/v1/services"},
     {"Ingress", "/apis/networking.k8s.io/v1/ingresses"}}};

std::string_view value_after(const api::json::object& status, const api::json::object& change, std::string_view name) {
  if (api::find(change, {"set", name})) return api::string_at(change, {"set", name});
  if (api::find(change, {"unset", name})) return {};
  for (const auto& setting : api::list_at(status, {"settings"}))
    if (api::string_at(setting, {"name"}) == name) return api::string_at(setting, {"value"});
  return {};
}

policies::hardening profile_after(const api::json::object& status, const api::json::object& change) {
  policies::hardening out{std::string(value_after(status, change, "profile"))};
  for (const auto name : text::split(value_after(status, change, "pod-security-exempt-namespaces"), ','))
    out.exempt_namespaces.emplace_back(text::trim(name));
  return out;
}

} // namespace

std::size_t preview_profile(placement_client& cluster, const api::json::object& status,
                            const api::json::object& change) {
  const auto now = profile_after(status, {}), wanted = profile_after(status, change);
  if (!wanted.is_enabled() || (now.is_enabled() && now.exempt_namespaces == wanted.exempt_namespaces)) return 0;
  policies::pod_security::hardening_preview preview(wanted);
  std::size_t count = 0;
  for (const auto& [kind, path] : previewed_kinds) {
    std::string next;
    do {
      const auto page = cluster.request(fmt::format("{}?limit=500&continue={}", path, net::http::percent_encode(next)),
                                        "", kind, std::chrono::seconds(10));
      for (const auto& item : api::list_at(page, {"items"})) {
        const auto reason = preview.check(kind, item.as_object());
        const auto ns = api::string_at(item, {"metadata", "namespace"});
        // What the current profile already rejects is no effect of this change.
        if (reason.empty() || (now.is_enabled() && (now.restricts(ns) || !wanted.restricts(ns)))) continue;
        if (count++ == 0) fmt::print(stderr, "The hardened profile would break these objects:\n");
        fmt::print(stderr, "  {} {}/{}: {}\n", kind, ns, api::string_at(item, {"metadata", "name"}), reason);
      }
      next = api::string_at(page, {"metadata", "continue"});
    } while (!next.empty());
  }
  return count;
}

} // namespace troupe::tools
