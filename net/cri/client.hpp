#pragma once
#include "net/cri/runtime.pb.h"
#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <tl/expected.hpp>

/// The Container Runtime Interface, version 1, as its client.
namespace troupe::net::cri {

namespace v1 = ::runtime::v1;

/// Codes of gRPC that callers tell apart.
enum class code { deadline_exceeded = 4, not_found = 5, unimplemented = 12, unavailable = 14 };

struct failure {
  int status = 0;      ///< of gRPC
  std::string message; ///< the runtime's own words
  [[nodiscard]] bool is(code c) const noexcept { return status == static_cast<int>(c); }
};
template <class T> using answer = tl::expected<T, failure>;

/// A runtime behind a socket. All calls block, may be made by several threads at once, and reach the runtime again
/// after it was restarted.
class client {
public:
  using milliseconds = std::chrono::milliseconds;
  /// `endpoint`: "unix:///run/containerd/containerd.sock". Nobody has to answer there yet.
  explicit client(const std::string& endpoint);
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Returns when the state of the connection changes, or after `timeout`.
  void wait_for_connection_change(milliseconds timeout);

  answer<v1::VersionResponse> call(const v1::VersionRequest& r);
  answer<v1::StatusResponse> call(const v1::StatusRequest& r);
  answer<v1::RuntimeConfigResponse> call(const v1::RuntimeConfigRequest& r);
  answer<v1::RunPodSandboxResponse> call(const v1::RunPodSandboxRequest& r);
  answer<v1::StopPodSandboxResponse> call(const v1::StopPodSandboxRequest& r);
  answer<v1::RemovePodSandboxResponse> call(const v1::RemovePodSandboxRequest& r);
  answer<v1::PodSandboxStatusResponse> call(const v1::PodSandboxStatusRequest& r);
  answer<v1::ListPodSandboxResponse> call(const v1::ListPodSandboxRequest& r);
  answer<v1::CreateContainerResponse> call(const v1::CreateContainerRequest& r);
  answer<v1::StartContainerResponse> call(const v1::StartContainerRequest& r);
  answer<v1::StopContainerResponse> call(const v1::StopContainerRequest& r);
  answer<v1::RemoveContainerResponse> call(const v1::RemoveContainerRequest& r);
  answer<v1::ListContainersResponse> call(const v1::ListContainersRequest& r);
  answer<v1::ContainerStatusResponse> call(const v1::ContainerStatusRequest& r);
  answer<v1::UpdateContainerResourcesResponse> call(const v1::UpdateContainerResourcesRequest& r);
  answer<v1::ReopenContainerLogResponse> call(const v1::ReopenContainerLogRequest& r);
  answer<v1::ExecResponse> call(const v1::ExecRequest& r);
  answer<v1::AttachResponse> call(const v1::AttachRequest& r);
  answer<v1::ListImagesResponse> call(const v1::ListImagesRequest& r);
  answer<v1::ImageStatusResponse> call(const v1::ImageStatusRequest& r);
  /// Has no timeout. A stop request cancels the call.
  answer<v1::PullImageResponse> call(const v1::PullImageRequest& r, const std::stop_token& stop = {});
  answer<v1::RemoveImageResponse> call(const v1::RemoveImageRequest& r);
  answer<v1::ImageFsInfoResponse> call(const v1::ImageFsInfoRequest& r);

  /// The same without waiting: `done` is called on another thread.
  void begin(const v1::StopContainerRequest& r, std::function<void(answer<v1::StopContainerResponse>)> done);
  /// `limit`: zero for none. A stop request cancels the call.
  void begin(const v1::ExecSyncRequest& r, milliseconds limit, std::function<void(answer<v1::ExecSyncResponse>)> done,
             const std::stop_token& stop = {});

private:
  struct stubs;
  std::unique_ptr<stubs> stubs_;
};

} // namespace troupe::net::cri
