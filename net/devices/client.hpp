#pragma once
#include "net/devices/plugin.pb.h"
#include <functional>
#include <memory>
#include <string>
#include <tl/expected.hpp>

/// Device plugins of this host, version 1beta1, as their client.
namespace troupe::net::devices {

namespace v1beta1 = ::v1beta1;

/// The plugin's own words, with the name of the code: "rpc error: code = Unknown desc = no such device".
template <class T> using answer = tl::expected<T, std::string>;

/// A plugin behind a socket. Calls block, for half a minute at most, and may be made by several threads at once.
class client {
public:
  explicit client(const std::string& socket);
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Call this at most once. `stop` cancels it.
  answer<v1beta1::DevicePluginOptions> options();
  answer<v1beta1::PreferredAllocationResponse> call(const v1beta1::PreferredAllocationRequest& r);
  answer<v1beta1::AllocateResponse> call(const v1beta1::AllocateRequest& r);
  answer<v1beta1::PreStartContainerResponse> call(const v1beta1::PreStartContainerRequest& r);

  /// Tells each list of devices until the plugin ends or `stop` is called; why it ended.
  std::string watch(const std::function<void(const v1beta1::ListAndWatchResponse&)>& tell);
  /// Ends `watch`, also one that is yet to begin. From any thread.
  void stop();

private:
  struct stub;
  std::unique_ptr<stub> stub_;
};

} // namespace troupe::net::devices
