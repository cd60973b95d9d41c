#pragma once
#include "actors/apiserver/interface/http_exchange.hpp"
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/directory/role.hpp"
#include "policies/api/status.hpp"
#include <caf/typed_actor.hpp>
#include <string_view>

namespace troupe::actors::apiserver {

/// What the API server's port answers beside the Kubernetes API: joining and membership. Its player of the same process
/// gets the requests, whoever sent them; it judges by itself what the user may.
inline constexpr std::string_view extension_prefix = "/troupe/v1/";

using extension_actor = caf::typed_actor<
  /// A request, and whom authentication found; answered through its responder.
  caf::reacts_to<http_atom, http_exchange_ptr, user>>;

/// What players answer to a request that they know by another method.
[[nodiscard]] api::status wrong_method();

} // namespace troupe::actors::apiserver

namespace troupe::actors::roles {
inline const typed_role<apiserver::extension_actor> registrar_routes{"registrar"}, inspector_routes{"inspector"},
    backup_routes{"backup"};
} // namespace troupe::actors::roles
