#pragma once
#include "net/haproxy/configuration.hpp"
#include <functional>
#include <set>

/// Only HAProxy can tell whether it accepts a regular expression, a CA or a password hash. These functions find the
/// Ingresses that it rejects, so that the others can be served.
namespace troupe::net::haproxy {

/// Returns the backends whose options belong to `owners`, with their routes.
[[nodiscard]] routing_table part_of(const routing_table& table, const std::set<std::string>& owners);

/// Returns the owners whose part `accepts` rejects. It bisects, because each call starts a process.
[[nodiscard]] std::set<std::string> rejected_owners(const routing_table& table,
                                                    const std::function<bool(const routing_table&)>& accepts);

/// Makes the owner's backends respond with 503. Its regular expressions are removed, unless they restrict access: then
/// everything that they could match gets that response.
void disable_owner(routing_table& table, const std::string& owner);

} // namespace troupe::net::haproxy
