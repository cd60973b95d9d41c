#pragma once
#include "net/devices/plugin.pb.h"
#include "policies/text/error.hpp"
#include <functional>
#include <memory>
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

} // namespace troupe::net::devices
