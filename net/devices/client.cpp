#include "net/devices/client.hpp"
#include "net/asio/guard.hpp"
#include "net/devices/dra_client.hpp"
#include "net/devices/plugin.grpc.pb.h"
#include "net/process/fd.hpp"
#include "net/rpc/wire.hpp"
#include <chrono>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/security/credentials.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace troupe::net::devices {

namespace {

constexpr std::chrono::seconds limit{30};

std::shared_ptr<grpc::Channel> open(const std::string& socket) {
  gpr_set_log_function([](gpr_log_func_args*) {}); // Every failed attempt would be lines on standard error.
  grpc::ChannelArguments own;
  own.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1); // A plugin that starts anew is not the one that had gone.
  own.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  own.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000);
  own.SetString(GRPC_ARG_DEFAULT_AUTHORITY, "localhost"); // Some servers reject the path of a socket.
  return grpc::CreateCustomChannel("unix://" + socket, grpc::InsecureChannelCredentials(), own);
}

std::string text_of(const grpc::Status& s) { return rpc::error_text(s.error_code(), s.error_message()); }

template <class Response>
answer<Response> ask_driver(const dra_client& driver, const char* verb, const dra::Request& request) {
  using message = google::protobuf::MessageLite;
  auto path = "/k8s.io.kubelet.pkg.apis.dra." + driver.service + "/" + verb;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + limit);
  Response out;
  auto done = grpc::internal::BlockingUnaryCall<dra::Request, Response, message, message>(
      open(driver.socket).get(), {path.c_str(), grpc::internal::RpcMethod::NORMAL_RPC}, &context, request, &out);
  if (!done.ok()) return tl::unexpected(text_of(done));
  return out;
}

} // namespace

using plugin_stub = v1beta1::DevicePlugin::Stub;

struct client::stub {
  explicit stub(const std::string& socket) : calls(open(socket)) {}
  plugin_stub calls;
  grpc::ClientContext watching, reading_options;

  template <class Request, class Response>
  answer<Response> ask(grpc::Status (plugin_stub::*verb)(grpc::ClientContext*, const Request&, Response*),
                       const Request& request) {
    grpc::ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + limit);
    Response out;
    if (auto done = (calls.*verb)(&context, request, &out); !done.ok()) return tl::unexpected(text_of(done));
    return out;
  }
};

client::client(const std::string& socket) : stub_(std::make_unique<stub>(socket)) {}
client::~client() = default;

answer<v1beta1::DevicePluginOptions> client::options() {
  auto& context = stub_->reading_options;
  context.set_deadline(std::chrono::system_clock::now() + limit);
  v1beta1::DevicePluginOptions out;
  if (auto done = stub_->calls.GetDevicePluginOptions(&context, {}, &out); !done.ok())
    return tl::unexpected(text_of(done));
  return out;
}
answer<v1beta1::PreferredAllocationResponse> client::call(const v1beta1::PreferredAllocationRequest& r) {
  return stub_->ask(&plugin_stub::GetPreferredAllocation, r);
}
answer<v1beta1::AllocateResponse> client::call(const v1beta1::AllocateRequest& r) {
  return stub_->ask(&plugin_stub::Allocate, r);
}
answer<v1beta1::PreStartContainerResponse> client::call(const v1beta1::PreStartContainerRequest& r) {
  return stub_->ask(&plugin_stub::PreStartContainer, r);
}

std::string client::watch(const std::function<void(const v1beta1::ListAndWatchResponse&)>& tell) {
  // A plugin may register just before it listens.
  stub_->watching.set_wait_for_ready(true);
  auto stream = stub_->calls.ListAndWatch(&stub_->watching, v1beta1::Empty{});
  v1beta1::ListAndWatchResponse next;
  while (stream->Read(&next))
    guarded("devices", [&] { tell(next); });
  return text_of(stream->Finish());
}

void client::stop() {
  stub_->reading_options.TryCancel();
  stub_->watching.TryCancel();
}

answer<dra::PrepareResponse> dra_client::prepare(const dra::Request& r) const {
  return ask_driver<dra::PrepareResponse>(*this, "NodePrepareResources", r);
}
answer<dra::UnprepareResponse> dra_client::unprepare(const dra::Request& r) const {
  return ask_driver<dra::UnprepareResponse>(*this, "NodeUnprepareResources", r);
}

bool dra_client::listens() const {
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  socket.copy(at.sun_path, sizeof at.sun_path - 1);
  process::fd probe;
  probe.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  return ::connect(probe.number(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0 ||
         (errno != ECONNREFUSED && errno != ENOENT);
}

} // namespace troupe::net::devices
