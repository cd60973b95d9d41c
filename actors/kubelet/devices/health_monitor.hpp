#pragma once
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/device_plugins.hpp"
#include "policies/api/devices/held_claim.hpp"
#include "policies/kubelet/devices/claim_health.hpp"

namespace troupe::net::devices {
class dra_health_stream;
}

namespace troupe::actors::devices {

/// Follows the health streams of DRA drivers, and notifies the pods that use their devices.
class health_monitor {
public:
  /// `on_update` runs on another thread, and must make the actor call `sync`.
  health_monitor(const health::reporter& problems, std::function<void()> on_update)
      : problems_(problems), on_update_(std::move(on_update)) {}

  /// Does nothing if the driver has a stream, or is known to lack the service.
  void connect(const std::string& driver, const std::string& socket);
  void disconnect(const std::string& driver);
  void subscribe(const object_handle& pod, const caf::actor& receiver);
  /// Applies new reports and timeouts.
  void sync(const std::map<std::string, policies::dra::held_claim>& claims, api::time_point now);

private:
  struct subscription {
    object_handle pod{};
    weak_handle<> receiver{};
    kubelet::device_health reported{};
  };
  void read_streams(api::time_point now);

  health::reporter problems_;
  std::function<void()> on_update_;
  policies::devices::claim_health health_;
  std::map<std::string, subscription> subscriptions_; ///< By pod UID
  /// By driver. Null if the driver lacks the service.
  std::map<std::string, std::shared_ptr<net::devices::dra_health_stream>> streams_;
};

} // namespace troupe::actors::devices
