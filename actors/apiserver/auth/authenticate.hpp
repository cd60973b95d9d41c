#pragma once
#include "actors/apiserver/context.hpp"
#include "net/http/message.hpp"
#include "policies/apiserver/authorization/attributes.hpp"
#include <functional>

namespace troupe::actors::apiserver {

/// What a request says about its sender. A token's signature and times were checked, but not yet whether the objects
/// that it speaks of still exist.
struct credentials {
  user who;
  std::optional<token_identity> token;
};

/// Empty if there is none.
[[nodiscard]] std::string_view bearer_token(const net::http::request& request);

/// Who sent the request: by client certificate, else by bearer token, or nobody ("system:anonymous"). 401 where all
/// credentials that are there are wrong.
[[nodiscard]] api::result<credentials> authenticate(const net::http::request& request, const server_context& context);

[[nodiscard]] bool impersonates(const net::http::request& request);
/// The user that the Impersonate-* headers name, if `who` may act as that one; `who` itself without such headers. 400
/// for groups or extras without a user, and what `allow` answers to a permission that it refuses.
using allow_function = std::function<api::result<void>(const policies::authorization::attributes&)>;
[[nodiscard]] api::result<user> impersonate(const net::http::request& request, user who, const allow_function& allow);

} // namespace troupe::actors::apiserver
