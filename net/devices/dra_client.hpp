#pragma once
#include "net/devices/client.hpp"
#include "net/devices/dra.pb.h"

namespace troupe::net::devices {

namespace dra = ::k8s::io::kubelet::pkg::apis::dra::v1;

/// A driver of dynamic resource allocation on this host. Calls block, for half a minute at most.
struct dra_client {
  std::string socket;
  std::string service; ///< as the driver names it when it registers: "v1.DRAPlugin" or "v1beta1.DRAPlugin"

  [[nodiscard]] answer<dra::PrepareResponse> prepare(const dra::Request& r) const;
  [[nodiscard]] answer<dra::UnprepareResponse> unprepare(const dra::Request& r) const;
  /// Whether somebody listens at the socket. Does not block.
  [[nodiscard]] bool listens() const;
};

} // namespace troupe::net::devices
