#pragma once
#include "policies/proxy/interface/routing_table.hpp"

/// The parts of the configuration for `routing_table::frontends`. What has a name that cannot be written is left out.
namespace troupe::net::haproxy {

[[nodiscard]] std::string hexadecimal(std::string_view bytes);

/// The lines of a frontend that choose a backend. For HTTP the variables `txn.host` and `txn.path` are set before.
[[nodiscard]] std::string choice_lines(const policies::http_routes::frontend& frontend);

/// The lines of a backend that are not its servers.
[[nodiscard]] std::string treatment_lines(const policies::http_routes::treatment& how);

} // namespace troupe::net::haproxy
