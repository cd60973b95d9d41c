#include "policies/proxy/hosts/dns_settings.hpp"
#include "policies/api/services/custom_dns.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/hosts/host_table.hpp"

namespace troupe::policies::traffic {

controllers::plan plan_dns_settings(const api::object_ptr& config_map, const api::object_ptr& service,
                                    std::string_view cluster_domain) {
  constexpr std::size_t bytes_max = 128 << 10; // Half of the limit for all annotations of an object
  controllers::plan out;
  // A Service with a selector belongs to another DNS server.
  if (!service || !corev1::service(*service).spec().selector().empty()) return out;
  const auto* data = config_map ? api::object_at(config_map->body(), {"data"}) : nullptr;
  const auto wanted = data && !data->empty() ? api::json::serialize(*data) : std::string();
  if (wanted == api::string_at(service->annotations(), {services::custom_dns_annotation})) return out;

  auto body = controllers::editable(*service);
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  annotations.erase(services::custom_dns_annotation);
  if (!wanted.empty()) {
    const auto parsed =
        wanted.size() > bytes_max
            ? failure("the data is larger than 128 KiB")
            : services::parse_custom_dns(*data, cluster_domain, corev1::service(*service).spec().cluster_ip());
    if (!parsed) {
      out.events.push_back({config_map, true, "InvalidDNSSettings", parsed.error().message()});
      return out;
    }
    annotations[services::custom_dns_annotation] = wanted;
  }
  auto write = controllers::update(services_type, std::move(body));
  if (config_map) write.on_success = {config_map, false, "DNSSettingsApplied", "Cluster DNS uses these settings"};
  out.then(std::move(write));
  return out;
}

} // namespace troupe::policies::traffic
