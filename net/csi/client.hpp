#pragma once
#include "net/csi/csi.pb.h"
#include "net/csi/registration.pb.h"
#include "policies/text/error.hpp"
#include <memory>
#include <string>

/// Drivers of the Container Storage Interface on this host, version 1, and how they register, as their client.
// An error is the response of the plugin with the name of its code: "rpc error: code = NotFound desc = ...".
namespace troupe::net::csi {

namespace v1 = ::csi::v1;
namespace registration = ::pluginregistration;

/// A driver behind a socket. All calls block, for two minutes at most, may be made by several threads at once, and
/// reach the driver again after it was restarted.
class client {
public:
  /// `socket`: a path, or "unix://" and one. Nobody has to answer there yet.
  explicit client(const std::string& socket);
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  error_or<registration::PluginInfo> call(const registration::InfoRequest& r);
  error_or<registration::RegistrationStatusResponse> call(const registration::RegistrationStatus& r);

  error_or<v1::NodeGetInfoResponse> call(const v1::NodeGetInfoRequest& r);
  error_or<v1::NodeGetCapabilitiesResponse> call(const v1::NodeGetCapabilitiesRequest& r);
  error_or<v1::NodeStageVolumeResponse> call(const v1::NodeStageVolumeRequest& r);
  error_or<v1::NodeUnstageVolumeResponse> call(const v1::NodeUnstageVolumeRequest& r);
  error_or<v1::NodePublishVolumeResponse> call(const v1::NodePublishVolumeRequest& r);
  error_or<v1::NodeUnpublishVolumeResponse> call(const v1::NodeUnpublishVolumeRequest& r);
  error_or<v1::NodeExpandVolumeResponse> call(const v1::NodeExpandVolumeRequest& r);

private:
  struct stubs;
  std::unique_ptr<stubs> stubs_;
};

} // namespace troupe::net::csi
