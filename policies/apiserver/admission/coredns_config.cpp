#include "policies/api/services/corefile.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/admission/plugins.hpp"

namespace troupe::policies::admission {

namespace {

bool writes_coredns_config(const request& req) {
  return services::is_coredns_config_map(req.ns, req.name) && is_about(req, {"", "configmaps"});
}

reference dns_service_reference() { return {{"", "services"}, {"kube-system", "kube-dns"}, false}; }

} // namespace

void find_dns_service(const request& req, references& out) {
  if (writes_coredns_config(req)) out.push_back(dns_service_reference());
}

outcome check_coredns_config(const request& req, const lookup& view) {
  if (req.notes == nullptr || !writes_coredns_config(req)) return {};
  const auto wanted = dns_service_reference();
  const auto service = view.find(wanted.type, wanted.key);
  // With --disable dns, the Service is missing or selects the pods of another server.
  if (!service || !corev1::service(*service).spec().selector().empty()) return {};
  const auto parsed = services::parse_corefile(api::object_or_empty(*req.object, {"data"}));
  req.notes->warnings.insert(req.notes->warnings.end(), parsed.warnings.begin(), parsed.warnings.end());
  // kubectl puts a file there if it is not valid UTF-8.
  if (!api::object_or_empty(*req.object, {"binaryData"}).empty())
    req.notes->warnings.emplace_back("binaryData: the built-in DNS server reads only data; save the files as UTF-8");
  return {};
}

} // namespace troupe::policies::admission
