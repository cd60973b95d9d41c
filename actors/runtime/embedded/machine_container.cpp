#include "actors/runtime/embedded/confinement.hpp"
#include "actors/runtime/embedded/declared_volumes.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/embedded/user_map.hpp"
#include "actors/runtime/images/layer_stack.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/runtime/cdi.hpp"
#include "policies/runtime/interface/seccomp.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <boost/asio/ip/host_name.hpp>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {

tl::expected<oci::device_node, std::string> device_at(const oci::device& d) {
  struct stat s {};
  if (::stat(d.host_path.c_str(), &s) != 0) return files::failure("device " + d.host_path);
  if (!S_ISCHR(s.st_mode) && !S_ISBLK(s.st_mode)) return tl::unexpected(d.host_path + " is not a device");
  return oci::device_node{.path = d.container_path.empty() ? d.host_path : d.container_path,
                          .type = S_ISCHR(s.st_mode) ? 'c' : 'b',
                          .major = ::major(s.st_rdev),
                          .minor = ::minor(s.st_rdev),
                          .mode = s.st_mode & 07777u,
                          .permissions = d.permissions,
                          .uid = s.st_uid,
                          .gid = s.st_gid};
}

/// All device nodes below /dev, for privileged containers.
std::vector<oci::device_node> all_devices() {
  std::vector<oci::device_node> out;
  std::error_code ec;
  for (std::filesystem::recursive_directory_iterator it("/dev", ec), end; !ec && it != end; it.increment(ec)) {
    auto path = it->path().string();
    // What the container gets as file systems of its own.
    if (path == "/dev/pts" || path == "/dev/shm" || path == "/dev/mqueue") {
      it.disable_recursion_pending();
      continue;
    }
    if (it->is_symlink(ec) || path == "/dev/console" || path == "/dev/ptmx") continue;
    if (it->is_character_file(ec) || it->is_block_file(ec))
      if (auto d = device_at({path, path, "rwm"})) out.push_back(std::move(*d));
  }
  return out;
}

/// Adds devices that are described in /etc/cdi and /var/run/cdi to the configuration of a container.
tl::expected<void, std::string> add_cdi_devices(api::json::object& spec, const std::vector<std::string>& names) {
  if (names.empty()) return {};
  std::vector<api::json::value> descriptions;
  for (std::string directory : {"/etc/cdi", "/var/run/cdi"})
    for (auto& name : files::names(directory)) {
      if (!name.ends_with(".json") && !name.ends_with(".yaml")) continue;
      auto path = directory + "/" + name;
      auto document = policies::documents::document::read(files::read(path).value_or(""));
      if (document)
        descriptions.push_back(document->value());
      else
        spdlog::warn("runtime: bad_device_description why=\"{}\"", document.error().text(path));
    }
  return policies::oci::add_cdi(spec, names, descriptions, device_at);
}

/// The text of a system error as Go, and so Kubernetes, has it: "no such file or directory".
std::string go_text(int error) {
  std::string out = std::strerror(error);
  if (!out.empty()) out[0] = text::to_lower(out[0]);
  return out;
}

/// A profile in the form of the OCI runtime configuration, as containerd takes it.
backend::result<api::json::object> seccomp_file(const std::string& path) {
  auto refuse = [&](std::string_view why) {
    return tl::unexpected(fmt::format("cannot load seccomp profile \"{}\": {}", path, why));
  };
  auto text = files::read(path, 4 * 1024 * 1024);
  if (!text) return refuse(fmt::format("open {}: {}", path, go_text(errno)));
  boost::system::error_code ec;
  auto profile = api::json::parse(*text, ec);
  if (ec || !profile.is_object()) return refuse("decoding seccomp profile failed: it is not a JSON object");
  return std::move(profile.as_object());
}

} // namespace

backend::outcome machine::mount_root(const sandbox_record& s, const container_record& c, const stored_image& image) {
  auto layer = where_.layer(c.status.id);
  auto root = where_.container(c.status.id) + "/rootfs";
  for (auto& path : {layer + "/upper", layer + "/work", root})
    if (auto made = files::make_directories(path); !made) return made;
  auto lowers = stack_layers(images_.layers(), image.layers, layer + "/implied");
  if (!lowers) return tl::unexpected(lowers.error());
  if (auto first = s.status.config.first_user; first != 0) {
    for (auto& path : *lowers) path = std::filesystem::path(images_.layer_root()) / path;
    return mount_mapped_root({.layers = std::move(*lowers),
                              .upper = layer + "/upper",
                              .work = layer + "/work",
                              .root = root,
                              .scratch = where_.container(c.status.id) + "/lower",
                              .users = where_.sandbox(s.status.id) + "/user",
                              .first_user = first});
  }
  return mount_overlay({.base = images_.layer_root(),
                        .lowers = std::move(*lowers),
                        .upper = layer + "/upper",
                        .work = layer + "/work",
                        .target = root});
}

namespace {

/// A file or directory of an image, as a mount of its own: what the image's links say does not count outside of it.
backend::outcome pin_below(const std::string& root, const std::string& path, const std::string& at) {
  auto found = files::open_in_root(root, path, O_PATH | O_CLOEXEC);
  struct stat s{};
  if (!found || ::fstat(found.number(), &s) != 0)
    return tl::unexpected(fmt::format("subPath \"{}\" does not exist in the image volume", path));
  auto made = S_ISDIR(s.st_mode) ? files::make_directories(at) : files::write(at, "");
  if (!made) return made;
  auto from = fmt::format("/proc/self/fd/{}", found.number());
  if (::mount(from.c_str(), at.c_str(), nullptr, MS_BIND, nullptr) != 0) return files::failure("mount " + path);
  return {};
}

} // namespace

backend::outcome machine::mount_image_volumes(container_record& c) {
  auto directory = where_.container(c.status.id) + "/images";
  std::size_t number = 0;
  for (auto& m : c.status.config.mounts) {
    if (m.image.empty()) continue;
    auto image = images_.find(m.image);
    if (!image) return tl::unexpected(fmt::format("image \"{}\": not found", m.image));
    m.host_path = fmt::format("{}/{}", directory, number++);
    if (auto made = files::make_directories(m.host_path); !made) return made;
    auto lowers = stack_layers(images_.layers(), image->layers, m.host_path + ".implied");
    if (!lowers) return tl::unexpected(lowers.error());
    if (auto done = mount_overlay({.base = images_.layer_root(), .lowers = *lowers, .target = m.host_path}); !done)
      return done;
    if (m.image_path.empty()) continue;
    auto root = m.host_path;
    m.host_path += ".part";
    if (auto done = pin_below(root, m.image_path, m.host_path); !done) return done;
  }
  return {};
}

std::string machine::pid_namespace(const sandbox_record& s, const container_record& c) const {
  if (auto& target = c.status.config.target; !target.empty()) {
    container_record other;
    if (read_state(where_.container(target), other) && is_running(other.status.pid, other.start_ticks))
      return fmt::format("/proc/{}/ns/pid", other.status.pid);
  }
  return s.pause_pid != 0 ? fmt::format("/proc/{}/ns/pid", s.pause_pid) : std::string();
}

backend::result<oci::spec_input> machine::spec_input(const sandbox_record& s, const container_record& c,
                                                     const stored_image& image) const {
  auto& pod = s.status.config;
  auto root = where_.container(c.status.id) + "/rootfs";
  constexpr std::size_t account_file_limit = 4 * 1024 * 1024;
  auto who = oci::resolve_identity(image.user, c.status.config.secure,
                                   files::read_in_root(root, "/etc/passwd", account_file_limit),
                                   files::read_in_root(root, "/etc/group", account_file_limit));
  if (!who) return tl::unexpected(who.error());
  auto directory = where_.sandbox(s.status.id);
  oci::spec_input in;
  in.pod = pod;
  in.container = c.status.config;
  in.image = image.run();
  in.who = std::move(*who);
  if (cgroups_.usable()) in.cgroup_path = c.cgroup;
  if (!pod.host_network) in.namespaces.net = network_namespace(s.status.id), in.namespaces.uts = directory + "/uts";
  if (!pod.host_ipc) in.namespaces.ipc = directory + "/ipc";
  in.namespaces.pid = pid_namespace(s, c);
  if (pod.first_user != 0) {
    in.namespaces.user = directory + "/user";
    if (auto done = map_mounts(in.container.mounts, where_.container(c.status.id) + "/mounts", in.namespaces.user);
        !done)
      return tl::unexpected(done.error());
  }
  auto volumes = create_declared_volumes({.paths = image.volumes,
                                          .root = root,
                                          .storage = where_.layer(c.status.id) + "/volumes",
                                          .first_user = pod.first_user,
                                          .mount_points = where_.container(c.status.id) + "/mounts"},
                                         in.container.mounts);
  if (!volumes) return tl::unexpected(volumes.error());
  in.container.mounts.insert(in.container.mounts.begin(), volumes->begin(), volumes->end());
  if (in.pod.hostname.empty()) in.pod.hostname = boost::asio::ip::host_name();
  in.files = {directory + "/resolv.conf", directory + "/hostname", pod.host_ipc ? "/dev/shm" : directory + "/shm"};
  in.machine = limits_;
  in.machine.masked_paths = thermal_throttle_paths();
  static const auto cgroup_options = oci::unified_cgroup_options(files::read("/proc/self/mounts").value_or(""));
  in.machine.unified_cgroup_options = cgroup_options;
  auto& secure = c.status.config.secure;
  if (auto why = se_linux_complaint(secure); !why.empty()) return tl::unexpected(why);
  if (auto settled = settle_read_only(in.container.mounts); !settled) return tl::unexpected(settled.error());
  auto app_armor = app_armor_for(secure);
  if (!app_armor) return tl::unexpected(app_armor.error());
  in.app_armor = std::move(*app_armor);
  auto& seccomp = secure.seccomp;
  if (seccomp.starts_with(oci::seccomp_file_prefix)) {
    auto profile = seccomp_file(seccomp.substr(oci::seccomp_file_prefix.size()));
    if (!profile) return tl::unexpected(profile.error());
    in.seccomp = std::move(*profile);
  }
  if (secure.privileged) in.devices = all_devices();
  for (auto& d : c.status.config.devices) {
    auto node = device_at(d);
    if (!node) return tl::unexpected(node.error());
    std::erase_if(in.devices, [&](auto& other) { return other.path == node->path; });
    in.devices.push_back(std::move(*node));
  }
  return in;
}

std::string machine::program_of(const std::string& container) const {
  auto saved = files::read(where_.program_file(container)).value_or("");
  // A container keeps its custom runtime after the handler is removed from the configuration.
  const bool valid = saved.starts_with('/') || std::ranges::count(oci::runtime_programs, saved) > 0;
  return valid ? saved : std::string(oci::default_program);
}

backend::result<container_record> machine::make_container(const sandbox_record& s, container_record c) {
  auto& config = c.status.config;
  auto& ref = config.image_ref.empty() ? config.image : config.image_ref;
  auto image = images_.find(ref);
  if (!image) return tl::unexpected(fmt::format("image \"{}\": not found", ref));
  const auto program = installed_program(s.status.config.handler);
  if (!program) return tl::unexpected(program.error());
  auto directory = where_.container(c.status.id);
  c.status.created_us = now_us();
  c.status.image_id = image->id;
  c.status.image_ref = image->digests.empty() ? image->id : image->digests.front();
  c.cgroup = s.cgroup + "/" + c.status.id;
  c.stop_signal = oci::signal_number(config.stop_signal.empty() ? image->stop_signal : config.stop_signal);
  auto make = [&]() -> outcome {
    if (auto done = files::make_directories(directory, 0711); !done) return done;
    if (auto first = s.status.config.first_user; first != 0)
      if (auto done = let_through(where_.run, where_.containers(), c.status.id, first); !done) return done;
    if (auto done = mount_root(s, c, *image); !done) return done;
    if (auto done = mount_image_volumes(c); !done) return done;
    auto in = spec_input(s, c, *image);
    if (!in) return tl::unexpected(in.error());
    c.status.uid = in->who.uid;
    c.status.gid = in->who.gid;
    c.status.groups.assign(in->who.groups.begin(), in->who.groups.end());
    auto spec = oci::container_spec(*in);
    if (!spec)
      return tl::unexpected(fmt::format("failed to generate container \"{}\" spec: failed to generate spec: {}",
                                        c.status.id, spec.error()));
    if (auto done = add_cdi_devices(*spec, config.cdi_devices); !done) return done;
    // A variable from a Secret can have any bytes.
    const auto document = text::valid_utf8(api::json::serialize(*spec));
    if (auto done = files::write(directory + "/config.json", document); !done) return done;
    if (*program != oci::default_program)
      if (auto done = files::write(where_.program_file(c.status.id), *program); !done) return done;
    const host_logs logs(where_.data);
    if (auto done = logs.prepare(config.log_path); !done) return done;
    logs.link(config, c.status.id);
    return save(c);
  };
  if (auto done = make(); !done) {
    report(remove_container(c), "remove the container", c.status.id);
    return tl::unexpected(done.error());
  }
  return c;
}

backend::outcome machine::remove_container(const container_record& c) {
  host_logs(where_.data).unlink(c.status.config, c.status.id);
  release(c);
  for (auto& parent : {where_.containers(), where_.exits(), where_.layers()})
    if (auto done = net::owned::directory(parent).remove(c.status.id); !done) return done;
  return {};
}

} // namespace troupe::actors::runtime
