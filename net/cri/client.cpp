#include "net/cri/client.hpp"
#include "net/asio/guard.hpp"
#include "net/cri/runtime.grpc.pb.h"
#include <atomic>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>
#include <optional>

namespace troupe::net::cri {

namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;

/// As kubelet has it: for one pod's worth of kernel and disk work on a busy machine.
constexpr minutes usual_limit{2};
constexpr int message_limit = 16 * 1024 * 1024;
constexpr std::size_t streamed_list_bytes_max = std::size_t{256} << 20;

std::shared_ptr<grpc::Channel> open(const std::string& endpoint) {
  gpr_set_log_function([](gpr_log_func_args*) {}); // Every failed attempt would be lines on standard error.
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(message_limit);
  // A runtime that was restarted is to be found soon.
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 3000);
  return grpc::CreateCustomChannel(endpoint, grpc::InsecureChannelCredentials(), arguments);
}

failure of(const grpc::Status& s) { return {static_cast<int>(s.error_code()), s.error_message()}; }

template <class Stub, class Request, class Response>
answer<Response> ask(Stub& stub, grpc::Status (Stub::*verb)(grpc::ClientContext*, const Request&, Response*),
                     const Request& request, milliseconds limit = usual_limit, const std::stop_token& stop = {}) {
  grpc::ClientContext context;
  const std::stop_callback on_stop(stop, [&context] { context.TryCancel(); });
  if (limit > milliseconds::zero()) context.set_deadline(std::chrono::system_clock::now() + limit);
  Response out;
  if (auto done = (stub.*verb)(&context, request, &out); !done.ok()) return tl::unexpected(of(done));
  return out;
}

/// Prefers the stream, which is not limited to the size of one message. A stream that fails returns no items, because
/// the caller would treat the missing ones as deleted.
template <class Stub, class Stream, class Request, class Response>
answer<Response> list_all(Stub& stub, Stream stream,
                          grpc::Status (Stub::*list)(grpc::ClientContext*, const Request&, Response*),
                          const Request& request, std::atomic<bool>& has_stream) {
  if (has_stream) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + usual_limit);
    const auto reader = (stub.*stream)(&context, request);
    Response all, batch;
    std::size_t bytes = 0;
    while (reader->Read(&batch)) {
      bytes += batch.ByteSizeLong();
      if (bytes > streamed_list_bytes_max)
        context.TryCancel();
      else
        all.MergeFrom(batch);
    }
    const auto status = reader->Finish();
    if (bytes > streamed_list_bytes_max)
      return tl::unexpected(failure{grpc::StatusCode::RESOURCE_EXHAUSTED, "the runtime's list exceeds 256 MiB"});
    if (status.ok()) return all;
    if (status.error_code() != grpc::StatusCode::UNIMPLEMENTED) return tl::unexpected(of(status));
  }
  auto response = ask(stub, list, request);
  has_stream = !response.has_value(); // The runtime may be restarting for an upgrade.
  return response;
}

} // namespace

struct client::stubs {
  using runtime_stub = v1::RuntimeService::Stub;
  using image_stub = v1::ImageService::Stub;
  explicit stubs(const std::string& endpoint) : channel(open(endpoint)), runtime(channel), images(channel) {}
  std::shared_ptr<grpc::Channel> channel;
  runtime_stub runtime;
  image_stub images;
  std::atomic<bool> streams_sandboxes{true}, streams_containers{true}, streams_images{true};
};

client::client(const std::string& endpoint) : stubs_(std::make_unique<stubs>(endpoint)) {}
client::~client() = default;

void client::wait_for_connection_change(milliseconds timeout) {
  auto& channel = *stubs_->channel;
  channel.WaitForStateChange(channel.GetState(true), std::chrono::system_clock::now() + timeout);
}

using runtime_stub = v1::RuntimeService::Stub;
using image_stub = v1::ImageService::Stub;

answer<v1::VersionResponse> client::call(const v1::VersionRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::Version, r);
}
answer<v1::StatusResponse> client::call(const v1::StatusRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::Status, r);
}
answer<v1::RuntimeConfigResponse> client::call(const v1::RuntimeConfigRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::RuntimeConfig, r);
}
answer<v1::RunPodSandboxResponse> client::call(const v1::RunPodSandboxRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::RunPodSandbox, r);
}
answer<v1::StopPodSandboxResponse> client::call(const v1::StopPodSandboxRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::StopPodSandbox, r);
}
answer<v1::RemovePodSandboxResponse> client::call(const v1::RemovePodSandboxRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::RemovePodSandbox, r);
}
answer<v1::PodSandboxStatusResponse> client::call(const v1::PodSandboxStatusRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::PodSandboxStatus, r);
}
answer<v1::ListPodSandboxResponse> client::call(const v1::ListPodSandboxRequest& r) {
  return list_all(stubs_->runtime, &runtime_stub::StreamPodSandboxes, &runtime_stub::ListPodSandbox, r,
                  stubs_->streams_sandboxes);
}
answer<v1::CreateContainerResponse> client::call(const v1::CreateContainerRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::CreateContainer, r);
}
answer<v1::StartContainerResponse> client::call(const v1::StartContainerRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::StartContainer, r);
}
answer<v1::StopContainerResponse> client::call(const v1::StopContainerRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::StopContainer, r, usual_limit + std::chrono::seconds(r.timeout()));
}
answer<v1::RemoveContainerResponse> client::call(const v1::RemoveContainerRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::RemoveContainer, r);
}
answer<v1::ListContainersResponse> client::call(const v1::ListContainersRequest& r) {
  return list_all(stubs_->runtime, &runtime_stub::StreamContainers, &runtime_stub::ListContainers, r,
                  stubs_->streams_containers);
}
answer<v1::ContainerStatusResponse> client::call(const v1::ContainerStatusRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::ContainerStatus, r);
}
answer<v1::UpdateContainerResourcesResponse> client::call(const v1::UpdateContainerResourcesRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::UpdateContainerResources, r);
}
answer<v1::ReopenContainerLogResponse> client::call(const v1::ReopenContainerLogRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::ReopenContainerLog, r);
}
answer<v1::ExecResponse> client::call(const v1::ExecRequest& r) { return ask(stubs_->runtime, &runtime_stub::Exec, r); }
answer<v1::AttachResponse> client::call(const v1::AttachRequest& r) {
  return ask(stubs_->runtime, &runtime_stub::Attach, r);
}
answer<v1::ListImagesResponse> client::call(const v1::ListImagesRequest& r) {
  return list_all(stubs_->images, &image_stub::StreamImages, &image_stub::ListImages, r, stubs_->streams_images);
}
answer<v1::ImageStatusResponse> client::call(const v1::ImageStatusRequest& r) {
  return ask(stubs_->images, &image_stub::ImageStatus, r);
}
answer<v1::PullImageResponse> client::call(const v1::PullImageRequest& r, const std::stop_token& stop) {
  return ask(stubs_->images, &image_stub::PullImage, r, milliseconds::zero(), stop);
}
answer<v1::RemoveImageResponse> client::call(const v1::RemoveImageRequest& r) {
  return ask(stubs_->images, &image_stub::RemoveImage, r);
}
answer<v1::ImageFsInfoResponse> client::call(const v1::ImageFsInfoRequest& r) {
  return ask(stubs_->images, &image_stub::ImageFsInfo, r);
}

namespace {

/// What a call needs until it is answered.
template <class Request, class Response> struct under_way {
  grpc::ClientContext context;
  Request request;
  Response response;
  std::optional<std::stop_callback<std::function<void()>>> on_stop;
};

/// gRPC destroys its callback threads and their queue together with the last channel that used them. A call can hold
/// the last reference to its channel, and that would free the queue on one of these threads while it is in use. The
/// first such channel is therefore never destroyed.
void keep_callback_threads(const std::shared_ptr<grpc::Channel>& channel) {
  [[maybe_unused]] static const auto* const volatile first = new std::shared_ptr<grpc::Channel>(channel);
}

/// Calls `verb` of the stub's asynchronous side.
template <class Response, class Request, class Verb>
void start(const std::shared_ptr<grpc::Channel>& channel, const Request& request, milliseconds limit,
           std::function<void(answer<Response>)> done, Verb verb) {
  keep_callback_threads(channel);
  auto one = std::make_shared<under_way<Request, Response>>();
  one->request = request;
  if (limit > milliseconds::zero()) one->context.set_deadline(std::chrono::system_clock::now() + limit);
  verb(*one, [one, done = std::move(done)](const grpc::Status& s) {
    guarded("cri", [&] { done(s.ok() ? answer<Response>(std::move(one->response)) : tl::unexpected(of(s))); });
  });
}

} // namespace

void client::begin(const v1::StopContainerRequest& r, std::function<void(answer<v1::StopContainerResponse>)> done) {
  start<v1::StopContainerResponse>(stubs_->channel, r, {}, std::move(done), [this](auto& one, auto told) {
    stubs_->runtime.async()->StopContainer(&one.context, &one.request, &one.response, std::move(told));
  });
}

void client::begin(const v1::ExecSyncRequest& r, milliseconds limit,
                   std::function<void(answer<v1::ExecSyncResponse>)> done, const std::stop_token& stop) {
  start<v1::ExecSyncResponse>(stubs_->channel, r, limit, std::move(done), [&](auto& one, auto told) {
    one.on_stop.emplace(stop, [context = &one.context] { context->TryCancel(); });
    stubs_->runtime.async()->ExecSync(&one.context, &one.request, &one.response, std::move(told));
  });
}

} // namespace troupe::net::cri
