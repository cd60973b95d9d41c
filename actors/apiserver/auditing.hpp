#pragma once
#include "actors/apiserver/audit/journal.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/apiserver/http.hpp"
#include "policies/apiserver/authorization/authorizer.hpp"

/// What the audit log hears of requests. Without a log, or where its policy leaves the request out, there is no trail
/// and nothing happens.
namespace troupe::actors::apiserver {

/// Begins the trail of a request from `sender`.
void begin_trail(const server_context& context, const http_exchange_ptr& x, const user& sender);
/// Notes a request whose credentials are wrong.
void note_stranger(const server_context& context, const http_exchange_ptr& x);
/// Who the sender is, or acts as.
void note_sender(const audit::trail_ptr& trail, const user& who);
/// Whether the authorizers allow it, and why.
void note_decision(const audit::trail_ptr& trail, const policies::authorization::attributes& wanted,
                   const policies::authorization::authorization_view& rights);
/// The authorization webhook allows what the others have not.
void note_webhook_consent(const audit::trail_ptr& trail);
/// The body of a request about a resource.
void note_request(const audit::trail_ptr& trail, const call& what, const server_context& context);
/// A call of a component of the cluster, from its beginning to its reply.
[[nodiscard]] audit::trail_ptr begin_trail(const server_context& context, const call& what,
                                           const policies::authorization::authorization_view& rights);
void end_trail(const server_context& context, const audit::trail_ptr& trail, const call& what, const reply& r);

} // namespace troupe::actors::apiserver
