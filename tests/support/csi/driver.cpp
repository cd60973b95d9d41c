#include "tests/support/csi/driver.hpp"
#include "net/csi/csi.grpc.pb.h"
#include "net/csi/registration.grpc.pb.h"
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <mutex>
#include <sys/mount.h>

namespace troupe::support {

namespace fs = std::filesystem;
namespace v1 = ::csi::v1;
namespace registration = ::pluginregistration;
using grpc::Status;

namespace {

/// What all calls write down and who may fail.
struct book {
  csi_driver::options o;
  mutable std::mutex lock;
  std::vector<std::string> calls;
  std::map<std::string, std::string> failures;
  std::string registered;

  [[nodiscard]] Status fault(const std::string& verb) const {
    const int code = o.on_call ? o.on_call(verb) : 0;
    return code == 0 ? Status::OK : Status(static_cast<grpc::StatusCode>(code), "injected fault");
  }
  Status note(const std::string& verb, const std::string& rest) {
    if (auto injected = fault(verb); !injected.ok()) return injected;
    std::lock_guard guard(lock);
    calls.push_back(verb + " " + rest);
    std::ofstream(o.home + "/calls", std::ios::app) << calls.back() << "\n";
    auto wanted = failures.extract(verb);
    return wanted ? Status(grpc::StatusCode::INTERNAL, wanted.mapped()) : Status::OK;
  }
  [[nodiscard]] std::string volume(const std::string& id) const {
    auto path = o.home + "/volumes/" + id;
    fs::create_directories(path);
    return path;
  }
};

template <class Map> std::string words(const char* kind, const Map& map) {
  std::map<std::string, std::string> sorted(map.begin(), map.end());
  std::string out;
  for (auto& [key, value] : sorted)
    out.append(" ").append(kind).append(".").append(key).append("=").append(value);
  return out;
}

std::string words(const v1::VolumeCapability& c) {
  auto kind = c.has_block() ? std::string(" block") : " fs=" + c.mount().fs_type();
  return kind + " mode=" + std::to_string(c.access_mode().mode());
}

Status show(const book& b, const std::string& from, const std::string& to, bool read_only) {
  fs::create_directories(to);
  if (!b.o.mounts) return Status::OK;
  auto failed = [&] { return Status(grpc::StatusCode::INTERNAL, "mount " + to + ": " + std::strerror(errno)); };
  if (fs::exists(to + "/.volume") || ::mount(from.c_str(), to.c_str(), nullptr, MS_BIND, nullptr) != 0)
    return fs::exists(to + "/.volume") ? Status::OK : failed();
  if (read_only && ::mount(nullptr, to.c_str(), nullptr, MS_BIND | MS_REMOUNT | MS_RDONLY, nullptr) != 0)
    return failed();
  return Status::OK;
}

/// A raw volume is the device that its attributes name; without mounts a file stands for it.
Status show_device(const book& b, const std::string& device, const std::string& to) {
  std::ofstream(to, std::ios::app).close();
  if (!b.o.mounts || !fs::is_regular_file(to)) return Status::OK; // Once more.
  if (::mount(device.c_str(), to.c_str(), nullptr, MS_BIND, nullptr) == 0) return Status::OK;
  return Status(grpc::StatusCode::INTERNAL, "mount " + to + ": " + std::strerror(errno));
}

Status hide(const std::string& path) {
  ::umount2(path.c_str(), 0);
  std::error_code problem;
  fs::remove(path, problem);
  return problem ? Status(grpc::StatusCode::INTERNAL, path + ": " + problem.message()) : Status::OK;
}

class node_service final : public v1::Node::Service {
public:
  explicit node_service(book& b) : book_(b) {}

  Status NodeGetInfo(grpc::ServerContext*, const v1::NodeGetInfoRequest*, v1::NodeGetInfoResponse* out) override {
    if (auto injected = book_.fault("node_info"); !injected.ok()) return injected;
    std::lock_guard guard(book_.lock);
    out->set_node_id(book_.o.node_id);
    out->set_max_volumes_per_node(book_.o.volumes_max);
    out->mutable_accessible_topology()->mutable_segments()->insert(book_.o.topology.begin(), book_.o.topology.end());
    return Status::OK;
  }
  Status NodeGetCapabilities(grpc::ServerContext*, const v1::NodeGetCapabilitiesRequest*,
                             v1::NodeGetCapabilitiesResponse* out) override {
    if (auto injected = book_.fault("capabilities"); !injected.ok()) return injected;
    using rpc = v1::NodeServiceCapability::RPC;
    out->add_capabilities()->mutable_rpc()->set_type(rpc::EXPAND_VOLUME);
    if (book_.o.stages) out->add_capabilities()->mutable_rpc()->set_type(rpc::STAGE_UNSTAGE_VOLUME);
    return Status::OK;
  }
  Status NodeStageVolume(grpc::ServerContext*, const v1::NodeStageVolumeRequest* r,
                         v1::NodeStageVolumeResponse*) override {
    auto noted = book_.note("stage", r->volume_id() + words(r->volume_capability()) + words("secret", r->secrets()) +
                                         words("attached", r->publish_context()) + words("about", r->volume_context()));
    if (!noted.ok() || r->volume_capability().has_block()) return noted;
    auto source = book_.volume(r->volume_id());
    std::ofstream(source + "/.volume", std::ios::app).close(); // By which a mount is known.
    return show(book_, source, r->staging_target_path(), false);
  }
  Status NodeUnstageVolume(grpc::ServerContext*, const v1::NodeUnstageVolumeRequest* r,
                           v1::NodeUnstageVolumeResponse*) override {
    auto noted = book_.note("unstage", r->volume_id());
    return noted.ok() ? hide(r->staging_target_path()) : noted;
  }
  Status NodePublishVolume(grpc::ServerContext*, const v1::NodePublishVolumeRequest* r,
                           v1::NodePublishVolumeResponse*) override {
    auto noted =
        book_.note("publish", r->volume_id() + (r->readonly() ? " readonly" : "") + words("secret", r->secrets()) +
                                  words("attached", r->publish_context()) + words("about", r->volume_context()));
    if (!noted.ok()) return noted;
    if (r->volume_capability().has_block()) {
      auto device = r->volume_context().find("device");
      return show_device(book_, device == r->volume_context().end() ? "/dev/null" : device->second, r->target_path());
    }
    auto source = r->staging_target_path();
    if (source.empty()) {
      source = book_.volume(r->volume_id());
      std::ofstream(source + "/.volume", std::ios::app).close();
    }
    return show(book_, source, r->target_path(), r->readonly());
  }
  Status NodeUnpublishVolume(grpc::ServerContext*, const v1::NodeUnpublishVolumeRequest* r,
                             v1::NodeUnpublishVolumeResponse*) override {
    auto noted = book_.note("unpublish", r->volume_id());
    return noted.ok() ? hide(r->target_path()) : noted;
  }
  Status NodeExpandVolume(grpc::ServerContext*, const v1::NodeExpandVolumeRequest* r,
                          v1::NodeExpandVolumeResponse*) override {
    return book_.note("expand", r->volume_id() + " " + std::to_string(r->capacity_range().required_bytes()));
  }

private:
  book& book_;
};

class registration_service final : public registration::Registration::Service {
public:
  explicit registration_service(book& b) : book_(b) {}

  Status GetInfo(grpc::ServerContext*, const registration::InfoRequest*, registration::PluginInfo* out) override {
    if (auto injected = book_.fault("plugin_info"); !injected.ok()) return injected;
    out->set_type("CSIPlugin");
    out->set_name(book_.o.name);
    out->set_endpoint(book_.o.home + "/csi.sock");
    out->add_supported_versions("1.0.0");
    return Status::OK;
  }
  Status NotifyRegistrationStatus(grpc::ServerContext*, const registration::RegistrationStatus* r,
                                  registration::RegistrationStatusResponse*) override {
    if (auto injected = book_.fault("notify"); !injected.ok()) return injected;
    std::lock_guard guard(book_.lock);
    book_.registered = r->plugin_registered() ? "yes" : r->error();
    return Status::OK;
  }

private:
  book& book_;
};

std::unique_ptr<grpc::Server> listen(const std::string& socket, grpc::Service& service) {
  fs::create_directories(fs::path(socket).parent_path());
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix://" + socket, grpc::InsecureServerCredentials());
  builder.RegisterService(&service);
  return builder.BuildAndStart();
}

} // namespace

struct csi_driver::services {
  explicit services(options o) : all{std::move(o), {}, {}, {}, {}} {}
  book all;
  node_service node{all};
  registration_service plugin{all};
  std::unique_ptr<grpc::Server> volumes = listen(all.o.home + "/csi.sock", node);
  std::unique_ptr<grpc::Server> door = listen(all.o.registry + "/" + all.o.name + "-reg.sock", plugin);
};

csi_driver::csi_driver(options o) : services_(std::make_unique<services>(std::move(o))) {}
csi_driver::~csi_driver() {
  // Without a deadline, a server waits for its idle clients.
  services_->door->Shutdown(std::chrono::system_clock::now());
  services_->volumes->Shutdown(std::chrono::system_clock::now());
}

std::vector<std::string> csi_driver::calls() const {
  std::lock_guard guard(services_->all.lock);
  return services_->all.calls;
}
void csi_driver::fail(const std::string& verb, std::string why) {
  std::lock_guard guard(services_->all.lock);
  services_->all.failures[verb] = std::move(why);
}
void csi_driver::set_volume_limit(std::int64_t count) {
  std::lock_guard guard(services_->all.lock);
  services_->all.o.volumes_max = count;
}
std::string csi_driver::registered() const {
  std::lock_guard guard(services_->all.lock);
  return services_->all.registered;
}

} // namespace troupe::support
