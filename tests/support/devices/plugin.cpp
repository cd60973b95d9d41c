#include "tests/support/devices/plugin.hpp"
#include "net/csi/registration.grpc.pb.h"
#include "net/devices/plugin.grpc.pb.h"
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <fstream>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <mutex>

namespace troupe::support {

using grpc::ServerContext, grpc::Status;

namespace {

struct registry_entry final : pluginregistration::Registration::Service {
  Status GetInfo(ServerContext*, const pluginregistration::InfoRequest*, pluginregistration::PluginInfo* out) override {
    out->set_type("DevicePlugin");
    out->set_name(resource);
    out->add_supported_versions("v1alpha1");
    out->add_supported_versions("v1beta1");
    return Status::OK;
  }
  Status NotifyRegistrationStatus(ServerContext*, const pluginregistration::RegistrationStatus*,
                                  pluginregistration::RegistrationStatusResponse*) override {
    return Status::OK;
  }
  std::string resource;
};

Status injected_failure() { return {grpc::StatusCode::UNKNOWN, "injected"}; }

} // namespace

struct device_plugin::impl final : v1beta1::DevicePlugin::Service {
  impl(options given, std::map<std::string, bool> all) : o(std::move(given)), devices(std::move(all)) {}

  void note(const std::string& verb, std::vector<std::string> ids) {
    std::ranges::sort(ids);
    std::string line = verb;
    for (auto& id : ids)
      line += " " + id;
    std::lock_guard guard(lock);
    calls.push_back(line);
    if (!o.home.empty()) std::ofstream(o.home + "/calls", std::ios::app) << line << "\n";
  }
  template <class Ids> static std::vector<std::string> list(const Ids& ids) { return {ids.begin(), ids.end()}; }

  [[nodiscard]] bool fails(const std::string& method) const { return o.on_call && !o.on_call(method); }
  void fill(v1beta1::DevicePluginOptions& to) const {
    to.set_pre_start_required(o.prepares);
    to.set_get_preferred_allocation_available(o.prefers_last);
  }
  Status GetDevicePluginOptions(ServerContext*, const v1beta1::Empty*, v1beta1::DevicePluginOptions* out) override {
    if (fails("GetDevicePluginOptions")) return injected_failure();
    fill(*out);
    return Status::OK;
  }
  Status ListAndWatch(ServerContext* context, const v1beta1::Empty*,
                      grpc::ServerWriter<v1beta1::ListAndWatchResponse>* to) override {
    if (fails("ListAndWatch")) return injected_failure();
    int told = -1;
    for (;;) {
      v1beta1::ListAndWatchResponse next;
      {
        std::unique_lock guard(lock);
        changed.wait_for(guard, std::chrono::milliseconds(50), [&] { return ends || version != told; });
        if (ends || context->IsCancelled()) return Status::OK;
        if (version == told) continue;
        told = version;
        for (auto& [id, works] : devices) {
          auto& device = *next.add_devices();
          device.set_id(id);
          if (id == "numa") device.mutable_topology()->add_nodes()->set_id(1);
          device.set_health(works ? "Healthy" : "Unhealthy");
        }
      }
      if (!to->Write(next)) return Status::OK;
    }
  }
  Status GetPreferredAllocation(ServerContext*, const v1beta1::PreferredAllocationRequest* r,
                                v1beta1::PreferredAllocationResponse* out) override {
    if (fails("GetPreferredAllocation")) return injected_failure();
    for (auto& each : r->container_requests()) {
      auto ids = list(each.available_deviceids());
      std::ranges::sort(ids, std::greater<>());
      ids.resize(std::min(ids.size(), static_cast<std::size_t>(each.allocation_size())));
      auto& answer = *out->add_container_responses();
      for (auto& id : ids)
        answer.add_deviceids(id);
    }
    return Status::OK;
  }
  Status Allocate(ServerContext*, const v1beta1::AllocateRequest* r, v1beta1::AllocateResponse* out) override {
    if (fails("Allocate")) return injected_failure();
    for (auto& each : r->container_requests()) {
      note("allocate", list(each.devices_ids()));
      auto& answer = *out->add_container_responses();
      for (auto& id : each.devices_ids()) {
        if (id == "refused") return {grpc::StatusCode::UNKNOWN, "it does not want to"};
        (*answer.mutable_envs())["DEVICE_" + id] = "yes";
        auto& node = *answer.add_devices();
        node.set_host_path("/dev/null");
        node.set_container_path("/dev/" + id);
        node.set_permissions("rw");
      }
      (*answer.mutable_annotations())["devices.test/by"] = o.resource;
      if (o.home.empty()) continue;
      auto& mount = *answer.add_mounts();
      mount.set_host_path(o.home);
      mount.set_container_path("/plugin");
      mount.set_read_only(true);
    }
    return Status::OK;
  }
  Status PreStartContainer(ServerContext*, const v1beta1::PreStartContainerRequest* r,
                           v1beta1::PreStartContainerResponse*) override {
    if (fails("PreStartContainer")) return injected_failure();
    note("start", list(r->devices_ids()));
    return Status::OK;
  }

  options o;
  mutable std::mutex lock;
  std::condition_variable changed;
  std::map<std::string, bool> devices;
  int version = 0;
  bool ends = false;
  std::vector<std::string> calls;
  std::string socket;
  registry_entry registry;
  std::unique_ptr<grpc::Server> server;
};

device_plugin::device_plugin(options o, std::map<std::string, bool> devices)
    : impl_(std::make_unique<impl>(std::move(o), std::move(devices))) {
  auto name = impl_->o.resource;
  std::ranges::replace(name, '/', '_');
  impl_->socket = name + ".sock";
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix://" + impl_->o.directory + "/" + impl_->socket, grpc::InsecureServerCredentials());
  builder.RegisterService(impl_.get());
  impl_->registry.resource = impl_->o.resource;
  builder.RegisterService(&impl_->registry);
  impl_->server = builder.BuildAndStart();
}

device_plugin::~device_plugin() {
  {
    std::lock_guard guard(impl_->lock);
    impl_->ends = true;
  }
  impl_->changed.notify_all();
  impl_->server->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(1));
}

std::string device_plugin::join(const std::string& version) {
  auto kubelet = v1beta1::Registration::NewStub(
      grpc::CreateChannel("unix://" + impl_->o.directory + "/kubelet.sock", grpc::InsecureChannelCredentials()));
  v1beta1::RegisterRequest request;
  request.set_version(version);
  request.set_endpoint(impl_->socket);
  request.set_resource_name(impl_->o.resource);
  impl_->fill(*request.mutable_options());
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  context.set_wait_for_ready(true);
  v1beta1::Empty nothing;
  auto done = kubelet->Register(&context, request, &nothing);
  return done.ok() ? std::string() : done.error_message();
}

std::string device_plugin::socket() const { return impl_->o.directory + "/" + impl_->socket; }

void device_plugin::offer(std::map<std::string, bool> devices) {
  {
    std::lock_guard guard(impl_->lock);
    impl_->devices = std::move(devices);
    ++impl_->version;
  }
  impl_->changed.notify_all();
}

std::vector<std::string> device_plugin::calls() const {
  std::lock_guard guard(impl_->lock);
  return impl_->calls;
}

} // namespace troupe::support
