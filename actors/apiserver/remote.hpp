#pragma once
#include "actors/apiserver/worker.hpp"

/// Requests for groups that the server of an APIService answers.
namespace troupe::actors::apiserver {

/// The group that an authorized request is for, also its discovery and its OpenAPI; null pointer for one of this
/// server.
[[nodiscard]] const policies::schema::remote_group* remote_group_of(const policies::schema::registry& types,
                                                                    const http_call& c);

/// Passes the request of a client on, in its name, and the answer back.
void pass_on(worker_state& w, const policies::schema::remote_group& to, http_call c, const http_exchange& x);
/// The same for a component that gets, lists, or removes a collection.
void call_remote(worker_state& w, const policies::schema::remote_group& to, const call& c,
                 std::function<void(reply)> done);

} // namespace troupe::actors::apiserver
