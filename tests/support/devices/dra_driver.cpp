#include "net/csi/registration.grpc.pb.h"
#include "net/devices/dra.grpc.pb.h"
#include "net/process/fd.hpp"
#include <csignal>
#include <cstdio>
#include <fstream>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <poll.h>
#include <sys/inotify.h>

/// A driver of dynamic resource allocation: troupe_dra_driver NAME REGISTRY HOME CDI_DIRECTORY. It describes one CDI
/// device for each claim, with the variable CLAIM and the node /dev/claimed, and refuses the claim "refused". What it
/// is asked stands in HOME/calls. It ends on SIGTERM.
namespace {

namespace dra = k8s::io::kubelet::pkg::apis::dra::v1;
using grpc::ServerContext, grpc::Status;

struct driver final : dra::DRAPlugin::Service, pluginregistration::Registration::Service {
  std::string name, home, cdi_directory;

  void note(const std::string& line) const { std::ofstream(home + "/calls", std::ios::app) << line + "\n"; }
  std::string description_of(const std::string& uid) const { return cdi_directory + "/" + name + "-" + uid + ".json"; }

  Status GetInfo(ServerContext*, const pluginregistration::InfoRequest*, pluginregistration::PluginInfo* out) override {
    out->set_type("DRAPlugin");
    out->set_name(name);
    out->set_endpoint(home + "/dra.sock");
    out->add_supported_versions("v1.DRAPlugin");
    out->add_supported_versions("v1beta1.DRAPlugin");
    return Status::OK;
  }
  Status NotifyRegistrationStatus(ServerContext*, const pluginregistration::RegistrationStatus* status,
                                  pluginregistration::RegistrationStatusResponse*) override {
    note(status->plugin_registered() ? "registered" : status->error());
    return Status::OK;
  }
  Status NodePrepareResources(ServerContext*, const dra::Request* request, dra::PrepareResponse* out) override {
    for (auto& claim : request->claims()) {
      auto& entry = *out->add_claims();
      entry.set_uid(claim.uid());
      if (claim.name() == "refused") {
        entry.mutable_result()->set_error("it does not want to");
        continue;
      }
      std::ofstream(description_of(claim.uid()))
          << R"({"cdiVersion":"0.6.0","kind":")" << name << R"(/claim","devices":[{"name":")" << claim.uid()
          << R"(","containerEdits":{"env":["CLAIM=)" << claim.name()
          << R"("],"deviceNodes":[{"path":"/dev/claimed","hostPath":"/dev/null"}]}}]})";
      auto& device = *entry.mutable_result()->add_devices();
      device.set_pool_name("pool");
      device.set_device_name("device");
      device.add_cdi_device_ids(name + "/claim=" + claim.uid());
      note("prepare " + claim.name());
    }
    return Status::OK;
  }
  Status NodeUnprepareResources(ServerContext*, const dra::Request* request, dra::UnprepareResponse* out) override {
    for (auto& claim : request->claims()) {
      std::remove(description_of(claim.uid()).c_str());
      out->add_claims()->set_uid(claim.uid());
      note("unprepare " + claim.name());
    }
    return Status::OK;
  }
};

/// Reports the first line of a file: "ok", or the message of an unhealthy device. Without the file, the method is
/// unimplemented.
struct health_service final : grpc::Service {
  using writer = grpc::ServerWriter<dra::HealthResponse>;

  void add(const char* path, const std::string& file) {
    const auto handle = [file](health_service*, ServerContext* context, const dra::HealthRequest*, writer* out) {
      return std::ifstream(file) ? follow(file, *context, *out) : Status(grpc::StatusCode::UNIMPLEMENTED, "");
    };
    using handler = grpc::internal::ServerStreamingHandler<health_service, dra::HealthRequest, dra::HealthResponse>;
    AddMethod(new grpc::internal::RpcServiceMethod(path, grpc::internal::RpcMethod::SERVER_STREAMING,
                                                   new handler(handle, this)));
  }

  static Status follow(const std::string& file, const ServerContext& context, writer& out) {
    while (!context.IsCancelled()) {
      troupe::net::process::fd changes;
      changes.reset(inotify_init1(IN_CLOEXEC));
      inotify_add_watch(changes.number(), file.c_str(), IN_CLOSE_WRITE | IN_ATTRIB);
      std::ifstream in(file);
      if (!in) break;
      std::string line;
      if (!std::getline(in, line)) continue;
      dra::HealthResponse report;
      auto& entry = *report.add_devices();
      entry.mutable_device()->set_pool_name("pool");
      entry.mutable_device()->set_device_name("device");
      entry.set_health(line == "ok" ? dra::HealthResponse::HEALTHY : dra::HealthResponse::UNHEALTHY);
      if (line != "ok") entry.set_message(line);
      out.Write(report);
      constexpr int report_interval_ms = 1000;
      pollfd changed{changes.number(), POLLIN, 0};
      poll(&changed, 1, report_interval_ms);
    }
    return Status::OK;
  }
};

} // namespace

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  sigset_t wanted;
  sigemptyset(&wanted);
  sigaddset(&wanted, SIGTERM);
  sigprocmask(SIG_BLOCK, &wanted, nullptr); // Also for the threads of the server.
  driver own;
  own.name = argv[1];
  own.home = argv[3];
  own.cdi_directory = argv[4];
  health_service health;
  health.add("/v1.DRAResourceHealth/NodeWatchResources", own.home + "/health-v1");
  health.add("/v1alpha1.DRAResourceHealth/NodeWatchResources", own.home + "/health-v1alpha1");
  grpc::ServerBuilder builder;
  builder.RegisterService(&health);
  for (auto& socket : {own.home + "/dra.sock", std::string(argv[2]) + "/dra.sock"})
    builder.AddListeningPort("unix://" + socket, grpc::InsecureServerCredentials());
  builder.RegisterService(static_cast<dra::DRAPlugin::Service*>(&own));
  builder.RegisterService(static_cast<pluginregistration::Registration::Service*>(&own));
  auto server = builder.BuildAndStart();
  if (!server) return 1;
  int which = 0;
  sigwait(&wanted, &which);
  server->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(1));
  return 0;
}
