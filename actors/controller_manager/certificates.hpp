#pragma once
#include "actors/framework/base/environment.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/controller_manager/certificates/signing_request.hpp"

namespace troupe::actors::controller {

/// Certificates of the cluster's authority for signing requests.
[[nodiscard]] policies::controllers::certificate_maker certificates_of(net::certificates::credential authority,
                                                                       const environment_ptr& env);

} // namespace troupe::actors::controller
