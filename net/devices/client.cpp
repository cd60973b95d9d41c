#include "net/devices/client.hpp"
#include "net/asio/guard.hpp"
#include "net/devices/plugin.grpc.pb.h"
#include "net/process/fd.hpp"
#include "net/rpc/wire.hpp"
#include <chrono>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/security/credentials.h>
#include <mutex>
#include <sys/socket.h>
#include <sys/un.h>
#include <thread>
#include <utility>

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
error_or<Response> ask_driver(const dra_client& driver, const char* verb, const dra::Request& request) {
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
  error_or<Response> ask(grpc::Status (plugin_stub::*verb)(grpc::ClientContext*, const Request&, Response*),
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

error_or<v1beta1::DevicePluginOptions> client::options() {
  auto& context = stub_->reading_options;
  context.set_deadline(std::chrono::system_clock::now() + limit);
  v1beta1::DevicePluginOptions out;
  if (auto done = stub_->calls.GetDevicePluginOptions(&context, {}, &out); !done.ok())
    return tl::unexpected(text_of(done));
  return out;
}
error_or<v1beta1::PreferredAllocationResponse> client::call(const v1beta1::PreferredAllocationRequest& r) {
  return stub_->ask(&plugin_stub::GetPreferredAllocation, r);
}
error_or<v1beta1::AllocateResponse> client::call(const v1beta1::AllocateRequest& r) {
  return stub_->ask(&plugin_stub::Allocate, r);
}
error_or<v1beta1::PreStartContainerResponse> client::call(const v1beta1::PreStartContainerRequest& r) {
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

error_or<dra::PrepareResponse> dra_client::prepare(const dra::Request& r) const {
  return ask_driver<dra::PrepareResponse>(*this, "NodePrepareResources", r);
}
error_or<dra::UnprepareResponse> dra_client::unprepare(const dra::Request& r) const {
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

struct dra_health_stream::reader {
  void publish(update next) {
    std::unique_lock lock(mutex);
    const bool was_empty = !std::exchange(pending, std::move(next)).report;
    lock.unlock();
    if (was_empty) on_update();
  }

  grpc::Status read(grpc::Channel& channel, const char* path, grpc::ClientContext& context) {
    const std::unique_ptr<grpc::ClientReader<dra::HealthResponse>> stream(
        grpc::internal::ClientReaderFactory<dra::HealthResponse>::Create(
            &channel, {path, grpc::internal::RpcMethod::SERVER_STREAMING}, &context, dra::HealthRequest()));
    dra::HealthResponse report;
    while (stream->Read(&report))
      publish({.report = report});
    return stream->Finish();
  }

  void run(const std::string& socket) {
    grpc::Status status(grpc::StatusCode::INTERNAL, "cannot read the stream");
    const auto is_unsupported = [&] { return status.error_code() == grpc::StatusCode::UNIMPLEMENTED; };
    guarded("devices", [&] {
      const auto channel = open(socket);
      status = read(*channel, "/v1.DRAResourceHealth/NodeWatchResources", stable);
      if (is_unsupported()) status = read(*channel, "/v1alpha1.DRAResourceHealth/NodeWatchResources", alpha);
    });
    publish({{}, status.ok() ? "the driver closed the stream" : text_of(status), is_unsupported()});
  }

  std::function<void()> on_update;
  grpc::ClientContext stable, alpha;
  std::mutex mutex;
  update pending;
  std::thread thread;
};

dra_health_stream::dra_health_stream(const std::string& socket, std::function<void()> on_update)
    : reader_(std::make_unique<reader>()) {
  reader_->on_update = std::move(on_update);
  reader_->thread = std::thread([this, socket] { guarded("devices", [&] { reader_->run(socket); }); });
}

dra_health_stream::~dra_health_stream() {
  reader_->stable.TryCancel();
  reader_->alpha.TryCancel();
  reader_->thread.join();
}

dra_health_stream::update dra_health_stream::take() {
  const std::lock_guard lock(reader_->mutex);
  return std::exchange(reader_->pending, {});
}

} // namespace troupe::net::devices
