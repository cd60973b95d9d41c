#include "actors/controller_manager/certificates.hpp"
#include "net/certificates/signing_request.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::controller {

namespace certificates = net::certificates;
namespace controllers = policies::controllers;

controllers::certificate_maker certificates_of(certificates::credential authority, const environment_ptr& env) {
  controllers::certificate_maker out;
  out.read = [](const std::string& request) -> error_or<controllers::certificate_wish> {
    auto facts = certificates::inspect_signing_request(request);
    if (!facts) return tl::make_unexpected(facts.error().message());
    return controllers::certificate_wish{std::move(facts->common_name), std::move(facts->organizations),
                                         std::move(facts->dns_names),   std::move(facts->ip_addresses),
                                         facts->email_addresses,        facts->uris};
  };
  out.sign = [authority = std::move(authority), env](const std::string& request,
                                                     const controllers::certificate_use& use,
                                                     api::duration lifetime) -> error_or<std::string> {
    certificates::validity when{env->now(), std::chrono::duration_cast<std::chrono::seconds>(lifetime)};
    auto made =
        certificates::sign_request(authority, request, {use.usages, use.extended}, when, certificates::system_random());
    if (!made) return tl::make_unexpected(made.error().message());
    return std::move(*made);
  };
  out.end_of = [](const std::string& certificate) -> std::optional<api::time_point> {
    auto facts = certificates::inspect(certificate);
    if (!facts) return std::nullopt;
    return std::chrono::time_point_cast<api::time_point::duration>(facts->not_after);
  };
  return out;
}

} // namespace troupe::actors::controller
