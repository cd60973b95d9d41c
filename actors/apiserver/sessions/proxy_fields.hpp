#pragma once
#include "net/http/message.hpp"
#include "policies/apiserver/routing/proxy_links.hpp"
#include <string_view>

/// What a proxy to a pod passes on, and what stays between its neighbours.
namespace troupe::actors::apiserver {

/// The fields of a request for the server behind the proxy, without all that says who the sender is to the API server.
/// `uri`: the path as the sender knows it.
[[nodiscard]] net::http::headers request_fields_behind(const net::http::request& what, std::string_view uri,
                                                       bool upgrade);
/// The fields of its answer for the client, with a Location that leads through the proxy.
[[nodiscard]] net::http::headers answer_fields_before(const net::http::headers& fields,
                                                      const policies::routing::proxy_links& links, bool upgrade);

} // namespace troupe::actors::apiserver
