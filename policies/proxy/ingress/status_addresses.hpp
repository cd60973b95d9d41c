#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include <optional>

namespace troupe::policies::ingress {

/// A node has it while its proxy runs: the ports, with a comma between.
inline constexpr std::string_view ports_annotation = services::ingress_ports_annotation;

/// Its value; ports that are 0 are left out.
[[nodiscard]] std::string ports_text(std::uint16_t http, std::uint16_t https);

/// The node as an entry of `status.loadBalancer.ingress`; null unless it is ready and its proxy runs.
[[nodiscard]] api::json::value status_entry(const api::object& node);
/// Also has the entry for the address of the secondary family.
[[nodiscard]] api::json::array status_entries(const api::object& node);
/// The entry for a host whose `ports_annotation` is `text`; null if that or the address is not valid.
[[nodiscard]] api::json::value status_entry(std::string_view address, std::string_view text);

/// The list that the ingress's status should get; nothing if it stays as it is. It also stays where somebody else has
/// written an entry, which is told from ours by having no ports. An Ingress of another class only loses a list that
/// this controller wrote before the class changed. `others` has the entries of hosts without a Node.
[[nodiscard]] std::optional<api::json::array> next_addresses(const api::object& ingress,
                                                             const api::object_table& classes,
                                                             const api::object_table& nodes,
                                                             const api::json::array& others = {});

/// The one of `ports` that the Service's load balancer has on the node's address, where it hides the Ingresses.
/// Gateways pass requests on to the Ingresses and do not count. 0 if there is none.
[[nodiscard]] std::uint16_t port_taken_by(const api::object& service, const api::object& node,
                                          std::initializer_list<std::uint16_t> ports);

} // namespace troupe::policies::ingress
