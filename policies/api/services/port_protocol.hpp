#pragma once
#include <optional>
#include <string_view>

namespace troupe::policies::services {

/// Returns the protocol of a container, Service, endpoint or status port. The default is TCP.
template <class Port> [[nodiscard]] std::string_view port_protocol(Port port) noexcept {
  const auto protocol = std::optional<std::string_view>(port.protocol()).value_or("");
  return protocol.empty() ? "TCP" : protocol;
}

} // namespace troupe::policies::services
