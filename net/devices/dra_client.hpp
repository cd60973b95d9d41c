#pragma once
#include "net/devices/client.hpp"
#include "net/devices/dra.pb.h"
#include "policies/text/error.hpp"
#include <optional>

namespace troupe::net::devices {

namespace dra = ::k8s::io::kubelet::pkg::apis::dra::v1;

/// A driver of dynamic resource allocation on this host. Calls block, for half a minute at most.
struct dra_client {
  std::string socket;
  std::string service; ///< as the driver names it when it registers: "v1.DRAPlugin" or "v1beta1.DRAPlugin"

  [[nodiscard]] error_or<dra::PrepareResponse> prepare(const dra::Request& r) const;
  [[nodiscard]] error_or<dra::UnprepareResponse> unprepare(const dra::Request& r) const;
  /// Whether somebody listens at the socket. Does not block.
  [[nodiscard]] bool listens() const;
};

/// Reads the device health of one DRA driver on its own thread, until the stream ends or this object is destroyed.
class dra_health_stream {
public:
  struct update {
    std::optional<dra::HealthResponse> report{}; ///< Only the newest report is kept.
    std::string error{};                         ///< Not empty if the stream has ended
    bool is_unsupported = false;                 ///< The driver does not have the optional service.
  };

  /// `on_update` runs on the stream's thread, at most once between two calls of `take`.
  dra_health_stream(const std::string& socket, std::function<void()> on_update);
  ~dra_health_stream();
  [[nodiscard]] update take();

private:
  struct reader;
  std::unique_ptr<reader> reader_;
};

} // namespace troupe::net::devices
