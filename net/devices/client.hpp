#pragma once
#include "net/devices/dra.pb.h"
#include "net/devices/plugin.pb.h"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
#include <optional>
#include <string>

/// Device plugins of this host, version 1beta1, as their client.
// An error is the response of the plugin with the name of its code: "rpc error: code = NotFound desc = ...".
namespace troupe::net::devices {

namespace v1beta1 = ::v1beta1;

/// A plugin behind a socket. Calls block, for half a minute at most, and may be made by several threads at once.
class client {
public:
  explicit client(const std::string& socket);
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Call this at most once. `stop` cancels it.
  error_or<v1beta1::DevicePluginOptions> options();
  error_or<v1beta1::PreferredAllocationResponse> call(const v1beta1::PreferredAllocationRequest& r);
  error_or<v1beta1::AllocateResponse> call(const v1beta1::AllocateRequest& r);
  error_or<v1beta1::PreStartContainerResponse> call(const v1beta1::PreStartContainerRequest& r);

  /// Tells each list of devices until the plugin ends or `stop` is called; why it ended.
  std::string watch(const std::function<void(const v1beta1::ListAndWatchResponse&)>& tell);
  /// Ends `watch`, also one that is yet to begin. From any thread.
  void stop();

private:
  struct stub;
  std::unique_ptr<stub> stub_;
};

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
