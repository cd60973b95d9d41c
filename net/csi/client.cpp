#include "net/csi/client.hpp"
#include "net/csi/csi.grpc.pb.h"
#include "net/csi/registration.grpc.pb.h"
#include "net/rpc/wire.hpp"
#include <chrono>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/channel_arguments.h>

namespace troupe::net::csi {

namespace {

/// As kubelet has it: a driver may format a disk meanwhile, and is asked again.
constexpr std::chrono::minutes limit{2};
/// A registrar has no slow work, and a socket is not checked again during a call.
constexpr std::chrono::seconds registration_timeout{10};

std::shared_ptr<grpc::Channel> open(const std::string& socket) {
  gpr_set_log_function([](gpr_log_func_args*) {}); // Every failed attempt would be lines on standard error.
  grpc::ChannelArguments arguments;
  // A driver that was restarted is to be found soon.
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 3000);
  // Some gRPC servers reject the path of a socket as the authority.
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, "localhost");
  // A shared subchannel would pass the backoff of a stopped driver on to the client of its successor.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  auto address = socket.starts_with("unix:") ? socket : "unix://" + socket;
  return grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments);
}

error_code classify_status(grpc::StatusCode code) {
  switch (code) {
  case grpc::CANCELLED:
    return error_code::canceled;
  case grpc::DEADLINE_EXCEEDED:
    return error_code::timed_out;
  case grpc::UNAVAILABLE:
  case grpc::RESOURCE_EXHAUSTED:
  case grpc::ABORTED:
    return error_code::unavailable;
  case grpc::INVALID_ARGUMENT:
  case grpc::OUT_OF_RANGE:
    return error_code::invalid_argument;
  case grpc::NOT_FOUND:
    return error_code::not_found;
  default:
    return error_code::unknown;
  }
}

template <class Stub, class Request, class Response>
error_or<Response> ask(Stub& stub, grpc::Status (Stub::*verb)(grpc::ClientContext*, const Request&, Response*),
                       const Request& request, std::chrono::seconds timeout = limit) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout);
  Response out;
  if (auto done = (stub.*verb)(&context, request, &out); !done.ok())
    return failure(classify_status(done.error_code()), rpc::error_text(done.error_code(), done.error_message()));
  return out;
}

} // namespace

using node_stub = v1::Node::Stub;
using registration_stub = registration::Registration::Stub;

struct client::stubs {
  explicit stubs(const std::string& socket) : channel(open(socket)), node(channel), plugin(channel) {}
  std::shared_ptr<grpc::Channel> channel;
  node_stub node;
  registration_stub plugin;
};

client::client(const std::string& socket) : stubs_(std::make_unique<stubs>(socket)) {}
client::~client() = default;

error_or<registration::PluginInfo> client::call(const registration::InfoRequest& r) {
  return ask(stubs_->plugin, &registration_stub::GetInfo, r, registration_timeout);
}
error_or<registration::RegistrationStatusResponse> client::call(const registration::RegistrationStatus& r) {
  return ask(stubs_->plugin, &registration_stub::NotifyRegistrationStatus, r, registration_timeout);
}
error_or<v1::NodeGetInfoResponse> client::call(const v1::NodeGetInfoRequest& r) {
  return ask(stubs_->node, &node_stub::NodeGetInfo, r);
}
error_or<v1::NodeGetCapabilitiesResponse> client::call(const v1::NodeGetCapabilitiesRequest& r) {
  return ask(stubs_->node, &node_stub::NodeGetCapabilities, r);
}
error_or<v1::NodeStageVolumeResponse> client::call(const v1::NodeStageVolumeRequest& r) {
  return ask(stubs_->node, &node_stub::NodeStageVolume, r);
}
error_or<v1::NodeUnstageVolumeResponse> client::call(const v1::NodeUnstageVolumeRequest& r) {
  return ask(stubs_->node, &node_stub::NodeUnstageVolume, r);
}
error_or<v1::NodePublishVolumeResponse> client::call(const v1::NodePublishVolumeRequest& r) {
  return ask(stubs_->node, &node_stub::NodePublishVolume, r);
}
error_or<v1::NodeUnpublishVolumeResponse> client::call(const v1::NodeUnpublishVolumeRequest& r) {
  return ask(stubs_->node, &node_stub::NodeUnpublishVolume, r);
}
error_or<v1::NodeExpandVolumeResponse> client::call(const v1::NodeExpandVolumeRequest& r) {
  return ask(stubs_->node, &node_stub::NodeExpandVolume, r);
}

} // namespace troupe::net::csi
