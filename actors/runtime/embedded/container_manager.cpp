#include "actors/runtime/embedded/container_manager.hpp"
#include "actors/runtime/embedded/confinement.hpp"
#include "actors/runtime/embedded/conmon.hpp"
#include "actors/runtime/embedded/container_log_writer.hpp"
#include "actors/runtime/embedded/crun_defaults.hpp"
#include "actors/runtime/embedded/log_rotation.hpp"
#include "actors/runtime/embedded/root_checks.hpp"
#include "actors/runtime/embedded/root_path.hpp"
#include "actors/runtime/embedded/sandbox_files.hpp"
#include "actors/runtime/embedded/user_map.hpp"
#include "actors/runtime/images/layer_stack.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "actors/runtime/process_arguments.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/time.hpp"
#include "policies/runtime/cdi.hpp"
#include "policies/runtime/crun.hpp"
#include "policies/runtime/interface/seccomp.hpp"
#include "policies/runtime/mount_restrictions.hpp"
#include "policies/runtime/mounts.hpp"
#include "policies/runtime/pull_error.hpp"
#include "policies/runtime/security_check.hpp"
#include "policies/runtime/spec.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <atomic>
#include <boost/asio/ip/host_name.hpp>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <set>
#include <spdlog/spdlog.h>
#include <sstream>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

namespace troupe::actors::runtime {

namespace fs = std::filesystem;
namespace oci = policies::oci;

namespace {

constexpr std::int32_t start_error_code = 128;
constexpr std::int32_t unknown_code = 255;

std::optional<std::int32_t> read_code(const std::string& path) {
  auto text = files::read(path, 32);
  if (!text) return std::nullopt;
  const auto out = text::leading_number<std::int32_t>(*text, unknown_code);
  return out < 0 ? unknown_code : out;
}

std::uint64_t capability_bounds() {
  auto text = files::read("/proc/self/status", 64 * 1024).value_or("");
  auto at = text.find("CapBnd:\t");
  std::uint64_t mask = 0;
  if (at != std::string::npos) std::from_chars(text.data() + at + 8, text.data() + text.size(), mask, 16);
  return mask;
}

error_or<oci::device_node> device_at(const oci::device& d) {
  struct stat s{};
  if (::stat(d.host_path.c_str(), &s) != 0) return files::errno_failure("device " + d.host_path);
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

/// Returns the device, or all devices below it if it is a directory. As in containerd, links in a directory are
/// skipped.
error_or<std::vector<oci::device_node>> devices_at(const oci::device& given) {
  std::error_code ec;
  if (!fs::is_directory(given.host_path, ec))
    return device_at(given).map([](const oci::device_node& node) { return std::vector{node}; });
  const fs::path target = given.container_path.empty() ? given.host_path : given.container_path;
  std::vector<oci::device_node> out;
  for (fs::directory_iterator it(given.host_path, ec), end; !ec && it != end; it.increment(ec)) {
    const auto name = it->path().filename();
    // The container has its own instances of these.
    if (name == "pts" || name == "shm" || name == "mqueue" || name == "console" || name == "ptmx") continue;
    // LXC and udev keep whole file systems and databases here.
    if (name == ".lxc" || name == ".lxd-mounts" || name == ".udev") continue;
    if (std::error_code removed; it->is_symlink(removed)) continue;
    // Other files, unplugged devices and directories that a user namespace cannot read are not errors.
    if (const auto below = devices_at({it->path().string(), (target / name).string(), given.permissions}))
      out.insert(out.end(), below->begin(), below->end());
  }
  if (ec) return failure(fmt::format("cannot list the devices in {}: {}", given.host_path, ec.message()));
  return out;
}

/// Adds devices that are described in /etc/cdi and /var/run/cdi to the configuration of a container.
error_or<> add_cdi_devices(api::json::object& spec, const std::vector<std::string>& names) {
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

/// The paths that an image declares with VOLUME, for one container.
struct declared_volumes {
  std::vector<std::string> paths;
  std::string root;            ///< The mounted root file system of the container.
  std::string storage;         ///< A directory on disk that is removed with the container.
  std::int64_t first_user = 0; ///< The host's user that is root in the pod.
  std::string mount_points;    ///< A directory that this user can reach; needed only if `first_user` is set.
};

constexpr std::chrono::minutes volume_copy_timeout{10};

/// An overlay lists the whiteouts of a directory that only one layer has. cp reports each of them and copies the rest.
bool only_whiteouts_failed(const std::string& errors) {
  std::istringstream lines(errors);
  for (std::string line; std::getline(lines, line);)
    if (line.find("cp: cannot stat ") == line.npos || !line.ends_with(": No such file or directory")) return false;
  return !errors.empty();
}

/// `source` is empty if the image does not have the directory.
error_or<> fill_declared_volume(const std::string& source, const std::string& volume, std::int64_t owner) {
  if (auto done = files::make_directories(volume); !done) return done;
  if (source.empty())
    return net::owned::directory(volume).self().and_then(
        [&](const auto& made) { return made.set_owner(owner, owner); });
  auto copied = net::process::run(
      {.argv = {"cp", "-a", source + "/.", volume}, .env = {"LC_ALL=C"}, .limit = volume_copy_timeout});
  if (copied.timed_out) return failure("the copy timed out");
  if (!copied.ok() && !only_whiteouts_failed(copied.err)) return tl::unexpected(copied.err);
  return {};
}

/// Creates a writable directory with a copy of the image's files for each path, and returns the mounts for them.
/// Skips paths at or below one of `pod_mounts`: data that the pod keeps in a volume must not go elsewhere.
error_or<std::vector<oci::mount_point>> create_declared_volumes(const declared_volumes& volumes,
                                                                const std::vector<oci::mount_point>& pod_mounts) {
  std::vector<oci::mount_point> out;
  if (volumes.paths.empty()) return out;
  std::error_code error;
  const std::string root = fs::canonical(volumes.root, error);
  if (error) return failure(fmt::format("open {}: {}", volumes.root, error.message()));
  std::set<std::string> wanted, taken;
  for (auto& path : volumes.paths) {
    const auto found = mount_destination(root, path);
    if (!found) return failure("failed to create the image's volume", found.error());
    wanted.insert(*found);
  }
  // A link that cannot be resolved in the image may be hidden by one of the pod's volumes.
  for (auto& m : pod_mounts)
    taken.insert(mount_destination(root, m.container_path).value_or(m.container_path));
  for (auto& path : wanted) {
    if (path == "/" || oci::is_device_directory(path) ||
        std::ranges::any_of(taken, [&](auto& above) { return oci::is_at_or_above(above, path); }))
      continue;
    const bool present = resolve_in_root(root, path).has_value();
    if (present && !fs::is_directory(root + path, error)) continue;
    auto volume = fmt::format("{}/{}", volumes.storage, out.size());
    if (auto done = fill_declared_volume(present ? root + path : "", volume, volumes.first_user); !done)
      return failure(fmt::format("failed to create the image's volume {}", path), done.error());
    if (volumes.first_user != 0) {
      auto reachable = fmt::format("{}/volume-{}", volumes.mount_points, out.size());
      if (auto done = files::make_directories(reachable); !done) return tl::unexpected(done.error());
      if (::mount(volume.c_str(), reachable.c_str(), nullptr, MS_BIND, nullptr) != 0)
        return files::errno_failure("mount the image's volume " + path);
      volume = std::move(reachable);
    }
    out.push_back({.host_path = std::move(volume), .container_path = path});
  }
  return out;
}

/// The text of a system error as Go, and so Kubernetes, has it: "no such file or directory".
std::string go_text(int error) {
  std::string out = std::strerror(error);
  if (!out.empty()) out[0] = text::to_lower(out[0]);
  return out;
}

/// A profile in the form of the OCI runtime configuration, as containerd takes it.
error_or<api::json::object> seccomp_file(const std::string& path) {
  auto refuse = [&](std::string_view why) {
    return failure(fmt::format("cannot load seccomp profile \"{}\": {}", path, why));
  };
  auto text = files::read(path, 4 * 1024 * 1024);
  if (!text) return refuse(fmt::format("open {}: {}", path, go_text(errno)));
  auto profile = api::parse_or_null(*text);
  if (!profile.is_object()) return refuse("decoding seccomp profile failed: it is not a JSON object");
  return std::move(profile.as_object());
}

oci::mount_facts mount_facts_of(const std::string& path) {
  constexpr unsigned long no_symlinks = 0x2000; // ST_NOSYMFOLLOW, which older C libraries lack
  struct statvfs found{};
  struct stat file{};
  // The OCI runtime reports a missing source.
  if (::statvfs(path.c_str(), &found) != 0 || ::stat(path.c_str(), &file) != 0) return {};
  oci::mount_facts out{.device = file.st_dev};
  for (const auto& [flag, option] :
       {std::pair{ST_RDONLY, "ro"}, {ST_NOSUID, "nosuid"}, {ST_NODEV, "nodev"}, {ST_NOEXEC, "noexec"}})
    if ((found.f_flag & flag) != 0) out.restrictions.emplace_back(option);
  if ((found.f_flag & no_symlinks) != 0) out.restrictions.emplace_back("nosymfollow");
  return out;
}

/// Returns why a container needs runc, or an empty string if crun can run it.
std::string_view reason_against_crun(const oci::sandbox_config& pod, const oci::container_config& container,
                                     const api::json::object& spec, const std::string& root) {
  const auto read_link = [](const std::string& path) {
    std::error_code not_a_link;
    return fs::read_symlink(path, not_a_link).string();
  };
  if (oci::shares_null_device(pod, container)) return "crun would change the owner of /dev/null";
  if (oci::mount_flags_need_runc(spec)) return "crun would clear the mount flag nosymfollow";
  if (oci::working_dir_needs_runc(spec, root, read_link))
    return "crun could create the working directory in a read-only volume";
  return "";
}

/// crun 1.8 does not say which file it cannot execute.
std::string with_command_name(const std::string& message, const std::string& bundle) {
  const auto spec = api::parse_or_null(files::read(bundle + "/config.json").value_or(""));
  const auto command = api::strings_at(spec, {"process", "args"});
  if (command.empty()) return message;
  return text::replace_all(message, "open executable", fmt::format("exec: \"{}\"", command.front()));
}

} // namespace

std::string_view runc_fallback_reason() {
  if (files::exists("/sys/fs/cgroup/unified/cgroup.controllers") && !files::exists("/sys/fs/cgroup/cgroup.controllers"))
    return "the host mounts both cgroup v1 and v2";
  if (net::process::in_user_namespace()) return "the node runs in a user namespace";
  const auto crun = net::process::find_program("crun");
  if (crun.empty()) return "crun is not installed";
  // Only success is cached, because a failure can be temporary and crun can be upgraded.
  static std::atomic<bool> is_supported{false};
  if (is_supported) return "";
  const auto version = net::process::run({.argv = {crun, "--version"}, .limit = std::chrono::seconds(30)});
  if (!version.ok()) {
    spdlog::warn("runtime: crun_version_failed fallback=runc code={} error=\"{}\"", version.code,
                 version.timed_out ? "timed out" : version.err.substr(0, version.err.find('\n')));
    return "`crun --version` failed";
  }
  if (!oci::is_supported_crun(version.out)) return "crun does not report version 1.8 or later";
  is_supported = true;
  return "";
}

oci::machine_limits machine_limits() {
  oci::machine_limits out;
  out.capabilities = oci::capabilities_of_mask(capability_bounds());
  auto& caps = out.capabilities;
  if (std::find(caps.begin(), caps.end(), "CAP_SYS_RESOURCE") == caps.end() || net::process::in_user_namespace()) {
    auto text = files::read("/proc/self/oom_score_adj", 32).value_or("0");
    std::from_chars(text.data(), text.data() + text.size(), out.oom_score_min);
  }
  return out;
}

container_manager::container_manager(const embedded_config& config, const environment& env, const cgroups& groups,
                                     const exit_watcher& exits, const backend& owner)
    : config_(config), env_(env), cgroups_(groups), exits_(exits), owner_(owner), limits_(machine_limits()) {
  limits_.oom_groups = cgroups_.has_oom_groups();
  limits_.huge_pages = cgroups_.limits_huge_pages();
}

error_or<std::string> container_manager::installed_program(const std::string& handler) const {
  const auto program = oci::program_of_handler(handler, config_.handlers);
  if (program.empty() || (program != oci::runc_program && net::process::find_program(program).empty()))
    return failure(fmt::format("failed to get sandbox runtime: no runtime for \"{}\" is {}", handler,
                               program.empty() ? "known" : "installed"));
  return std::string(program);
}

error_or<> container_manager::mount_root(const sandbox_record& s, const container_record& c,
                                         const stored_image& image) {
  auto layer = where_.layer(c.status.id);
  auto root = where_.container(c.status.id) + "/rootfs";
  for (auto& path : {layer + "/upper", layer + "/work", root})
    if (auto made = files::make_directories(path); !made) return made;
  auto lowers = stack_layers(images_.layers(), image.layers, layer + "/implied");
  if (!lowers) return tl::unexpected(lowers.error());
  if (auto first = s.status.config.first_user; first != 0) {
    for (auto& path : *lowers)
      path = std::filesystem::path(images_.layer_root()) / path;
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
error_or<> pin_below(const std::string& root, const std::string& path, const std::string& at) {
  auto found = files::open_in_root(root, path, O_PATH | O_CLOEXEC);
  struct stat s{};
  if (!found || ::fstat(found.number(), &s) != 0)
    return failure(fmt::format("subPath \"{}\" does not exist in the image volume", path));
  auto made = S_ISDIR(s.st_mode) ? files::make_directories(at) : files::write(at, "");
  if (!made) return made;
  auto from = fmt::format("/proc/self/fd/{}", found.number());
  if (::mount(from.c_str(), at.c_str(), nullptr, MS_BIND, nullptr) != 0) return files::errno_failure("mount " + path);
  return {};
}

} // namespace

error_or<> container_manager::mount_image_volumes(container_record& c) {
  auto directory = where_.container(c.status.id) + "/images";
  std::size_t number = 0;
  for (auto& m : c.status.config.mounts) {
    if (m.image.empty()) continue;
    auto image = images_.find(m.image);
    if (!image) return failure(fmt::format("image \"{}\": not found", m.image));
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

std::string container_manager::pid_namespace(const sandbox_record& s, const container_record& c) const {
  if (auto& target = c.status.config.target; !target.empty()) {
    container_record other;
    if (read_state(where_.container(target), other) && is_running(other.status.pid, other.start_ticks))
      return fmt::format("/proc/{}/ns/pid", other.status.pid);
  }
  return s.pause_pid != 0 ? fmt::format("/proc/{}/ns/pid", s.pause_pid) : std::string();
}

error_or<oci::spec_input> container_manager::spec_input(const sandbox_record& s, const container_record& c,
                                                        const stored_image& image) const {
  auto& pod = s.status.config;
  auto root = where_.container(c.status.id) + "/rootfs";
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
  if (!pod.host_network)
    in.namespaces.net = where_.network_namespace(s.status.id), in.namespaces.uts = directory + "/uts";
  if (!pod.host_ipc) in.namespaces.ipc = directory + "/ipc";
  in.namespaces.pid = pid_namespace(s, c);
  if (auto allowed = check_propagation(in.container.mounts, where_.data); !allowed)
    return tl::unexpected(allowed.error());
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
  const auto etc = sandbox_files_directory(directory);
  in.files = {etc + "/resolv.conf", etc + "/hostname", pod.host_ipc ? "/dev/shm" : directory + "/shm"};
  in.machine = limits_;
  in.machine.masked_paths = thermal_throttle_paths();
  static const auto cgroup_options = oci::unified_cgroup_options(files::read("/proc/self/mounts").value_or(""));
  in.machine.unified_cgroup_options = cgroup_options;
  auto& secure = c.status.config.secure;
  if (auto done = check_se_linux(secure); !done) return failure(done.error());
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
  auto devices = c.status.config.devices;
  if (secure.privileged) devices.insert(devices.begin(), oci::device{"/dev", "/dev", "rwm"});
  for (const auto& each : devices) {
    const auto nodes = devices_at(each);
    if (!nodes) return tl::unexpected(nodes.error());
    for (const auto& node : *nodes) {
      std::erase_if(in.devices, [&](const auto& other) { return other.path == node.path; });
      in.devices.push_back(node);
    }
  }
  return in;
}

std::string program_of(const layout& where, const std::string& container) {
  auto saved = files::read(where.program_file(container)).value_or("");
  // A container keeps its custom runtime after the handler is removed from the configuration.
  const bool valid = saved.starts_with('/') || std::ranges::count(oci::runtime_programs, saved) > 0;
  return valid ? saved : std::string(oci::runc_program);
}

error_or<container_record> container_manager::create(const sandbox_record& s, container_record c) {
  auto& config = c.status.config;
  config.cdi_devices = oci::requested_cdi_devices(config);
  auto& ref = config.image_ref.empty() ? config.image : config.image_ref;
  auto image = images_.find(ref);
  if (!image) return failure(fmt::format("image \"{}\": not found", ref));
  const auto& pod = s.status.config;
  auto program = installed_program(pod.handler);
  if (!program) return tl::unexpected(program.error());
  if (pod.handler.empty() && runc_fallback_reason().empty()) *program = oci::crun_program;
  auto directory = where_.container(c.status.id);
  c.status.created_us = now_us();
  c.status.image_id = image->id;
  c.status.image_ref = image->digests.empty() ? image->id : image->digests.front();
  c.cgroup = s.cgroup + "/" + c.status.id;
  c.stop_signal = oci::signal_number(config.stop_signal.empty() ? image->stop_signal : config.stop_signal);
  auto make = [&]() -> error_or<> {
    if (auto done = files::make_directories(directory, 0711); !done) return done;
    if (auto first = s.status.config.first_user; first != 0)
      if (auto done = let_through(where_.run, where_.containers(), c.status.id, first); !done) return done;
    if (auto done = mount_root(s, c, *image); !done) return done;
    if (auto done = mount_image_volumes(c); !done) return done;
    if (auto done = check_system_directories(directory + "/rootfs"); !done) return done;
    auto in = spec_input(s, c, *image);
    if (!in) return tl::unexpected(in.error());
    c.status.uid = in->who.uid;
    c.status.gid = in->who.gid;
    c.status.groups.assign(in->who.groups.begin(), in->who.groups.end());
    auto spec = oci::container_spec(*in);
    if (!spec)
      return failure(fmt::format("failed to generate container \"{}\" spec: failed to generate spec: {}", c.status.id,
                                 spec.error()));
    if (auto done = add_cdi_devices(*spec, config.cdi_devices); !done) return done;
    if (auto valid = oci::check_security(s.status.config, config.secure, *spec); !valid)
      return failure("the container would violate its security context", valid.error());
    oci::inherit_mount_restrictions(*spec, mount_facts_of, {where_.data, "/var/lib/kubelet"});
    if (!config.secure.privileged) {
      if (auto done = secure_mount_points(*program, directory, *spec); !done) return done;
    } else if (const auto done = contain_nested_volumes(*program, directory, *spec); !done) {
      spdlog::warn("runtime: nested_volumes_propagate id={} error={:?}", c.status.id, done.error().message());
      if (auto released = release_nested_volumes(directory); !released) return released;
    }
    if (*program == oci::crun_program)
      if (const auto reason = reason_against_crun(pod, config, *spec, directory + "/rootfs"); !reason.empty()) {
        if (!pod.handler.empty()) spdlog::warn("runtime: runc_fallback id={} reason=\"{}\"", c.status.id, reason);
        *program = oci::runc_program;
      }
    if (oci::is_crun(*program)) {
      const auto passwd = oci::passwd_source(*spec, directory + "/rootfs");
      oci::adapt_to_crun(*spec, files::read_in_root(passwd.directory, passwd.path, account_file_limit));
    }
    // A variable from a Secret can have any bytes.
    const auto document = text::valid_utf8(api::json::serialize(*spec));
    if (auto done = files::write(directory + "/config.json", document); !done) return done;
    if (*program != oci::runc_program)
      if (auto done = files::write(where_.program_file(c.status.id), *program); !done) return done;
    const host_logs logs(where_.data);
    if (auto done = logs.prepare(config.log_path); !done) return done;
    logs.link(config, c.status.id);
    drop_process_arguments(c.status.config);
    return save(c);
  };
  if (auto done = make(); !done) {
    owner_.report(remove(c), "remove the container", c.status.id);
    return tl::unexpected(done.error());
  }
  return c;
}

namespace {

/// Returns what `container_log_writer::start` does, or no descriptor if the log is unlimited or the start fails.
net::process::fd start_log_writer(const container_log_writer& writer, const container_status& container,
                                  const backend& owner) {
  const auto limits = oci::log_limits_of(container.config.annotations);
  if (!limits || container.config.log_path.empty()) return {};
  auto started = writer.start(container.config.log_path, *limits);
  if (started) return std::move(*started);
  owner.report(tl::unexpected(started.error()), "start the log writer", container.id);
  return {};
}

} // namespace

error_or<container_record> container_manager::start(const container_record& c) {
  auto started = c;
  auto& status = started.status;
  auto bundle = where_.container(status.id);
  auto fail = [&](std::string why) -> tl::unexpected<error> {
    release(c);
    started.status.state = container_state::exited;
    started.status.exit_code = start_error_code;
    started.status.reason = "StartError";
    started.status.message = why;
    started.status.finished_us = now_us();
    owner_.report(save(started), "save the exit of the container", status.id);
    return troupe::failure(std::move(why));
  };
  if (!files::exists(bundle + "/config.json")) return failure("container " + status.id + " is not prepared");
  auto program = program_of(where_, status.id);
  // Without a writer, conmon writes the file, and the kubelet rotates it.
  const container_log_writer writer(bundle);
  const auto log_pipe = start_log_writer(writer, status, owner_);
  auto pid = start_conmon({.id = status.id,
                           .name = status.config.name,
                           .bundle = bundle,
                           .program = program,
                           .state = where_.state_of(program),
                           .exit_dir = where_.exits(),
                           .log_path = log_pipe ? writer.pipe_path() : status.config.log_path,
                           .tty = status.config.tty,
                           .in = status.config.in,
                           .in_once = status.config.in_once});
  if (!pid) return fail("failed to create task: " + with_command_name(pid.error().message(), bundle));
  if (auto done = check_device_mounts(program, *pid, status.config); !done)
    return fail("failed to create task: " + done.error().message());
  if (auto done = release_nested_volumes(bundle); !done) return fail(done.error().message());
  if (oci::is_crun(program)) owner_.report(undo_crun_defaults(bundle, *pid), "undo the defaults of crun", status.id);
  status.pid = *pid;
  started.start_ticks = start_ticks(*pid);
  status.state = container_state::running;
  status.started_us = now_us();
  // Saved before it runs: whoever finds it running must find it in the file too.
  if (auto done = save(started); !done) return fail(done.error().message());
  if (auto done = execute(started); !done) return fail("failed to start task: " + done.error().message());
  exits_.watch(status.id, status.pid);
  exits_.watch(status.id, conmon_pid(bundle));
  exits_.watch(status.id, writer.pid());
  return started;
}

error_or<> container_manager::execute(const container_record& c) const {
  const auto& id = c.status.id;
  const auto program = program_of(where_, id), root = where_.state_of(program);
  const auto fifo = id + "/exec.fifo", fifo_path = root + "/" + fifo;
  const auto executed = [&]() -> error_or<> {
    if (wait_for_exec(c.status.pid, c.start_ticks, program == oci::crun_program)) return {};
    return failure("timed out waiting for the OCI runtime to execute the command");
  };
  // Without hooks, which only CDI devices add, the `start` command just uses and removes the FIFO.
  const bool needs_only_fifo = c.status.config.cdi_devices.empty() && files::exists(fifo_path);
  if (program == oci::crun_program && needs_only_fifo) {
    // With O_RDWR, the write cannot raise SIGPIPE if the container was killed.
    const net::process::fd writer(::open(fifo_path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
    if (!writer || ::write(writer.number(), "", 1) != 1) return files::errno_failure("write " + fifo_path);
    return executed().and_then([&] { return net::owned::directory(root).remove(fifo); });
  }
  // runc needs a reader. It is a separate process, because the container would fail with EPIPE if this one died.
  if (program == oci::runc_program && needs_only_fifo && is_runc_init(c.status.pid))
    if (const auto reader = net::process::start({.argv = {"cat", fifo_path}, .new_session = true})) {
      const auto done = executed();
      net::owned::signal_child(*reader, SIGKILL); // It would wait forever for a container that was killed.
      (void)net::process::reap(*reader);
      return done ? net::owned::directory(root).remove(fifo) : done;
    }
  const auto done = net::process::run({.argv = {program, "--root", root, "start", id}});
  if (!done.ok()) return failure("OCI runtime start failed: " + oci::program_message(done.err));
  return executed();
}

error_or<> container_manager::signal(const container_record& c, int number) {
  signal_process(c.status.pid, c.start_ticks, number);
  if (number != SIGKILL) return {};
  // With a pid namespace of its own the kernel ends all processes with the first; without, they are ended here.
  cgroups_.kill_processes(own(c.cgroup), {});
  return {};
}

container_record container_manager::collect(const container_record& c) {
  if (c.status.state == container_state::exited) return c;
  auto out = c;
  auto& status = out.status;
  auto code = read_code(where_.exit_file(status.id));
  const container_log_writer writer(where_.container(status.id));
  if (!code) {
    const bool has_conmon = conmon_pid(where_.container(status.id)) != 0;
    if (has_conmon && writer.pid() != 0 && !writer.is_writing() && !files::exists(where_.exit_file(status.id))) {
      owner_.report(failure("its writer was killed, so lines may be missing"), "write the log", status.id);
      if (start_log_writer(writer, status, owner_)) exits_.watch(status.id, writer.pid());
    }
    if (has_conmon || is_running(status.pid, out.start_ticks)) return c;
    // Writing the file is the last thing that conmon does: it may have come between the two looks.
    code = read_code(where_.exit_file(status.id));
  }
  status.state = container_state::exited;
  status.exit_code = code.value_or(unknown_code);
  status.finished_us = code ? files::modified_us(where_.exit_file(status.id)) : now_us();
  status.reason = code ? (status.exit_code == 0 ? "Completed" : "Error") : "Unknown";
  // Must be read while the group is there. With another code a child was killed and the main process lived on.
  if (status.exit_code == 128 + SIGKILL && cgroups_.oom_kills(out.cgroup) > 0) status.reason = "OOMKilled";
  writer.await_last_line();
  status.message = termination_message(status.config, status.exit_code);
  owner_.report(limit_finished_log(status.config, api::format_time(env_.now())), "rotate the log", status.id);
  status.pid = 0;
  owner_.report(save(out), "save the exit of the container", status.id);
  release(out);
  return out;
}

/// Gives back what only a running container needs: the runtime's state, the group, the mount.
void container_manager::release(const container_record& c) {
  auto& id = c.status.id;
  cgroups_.kill_processes(own(c.cgroup), kill_timeout);
  // The built-in runtimes are always tried, because the file that names the container's runtime may be lost.
  std::set<std::string> programs(oci::runtime_programs.begin(), oci::runtime_programs.end());
  programs.insert(program_of(where_, id));
  for (const auto& program : programs) {
    const auto state = where_.state_of(program);
    if (id.empty() || !files::exists(state + "/" + id)) continue;
    (void)net::process::run({.argv = {program, "--root", state, "delete", "--force", id}});
    // The runtime keeps the directory if it cannot read its state file.
    (void)net::owned::directory(state).remove(id);
  }
  (void)cgroups_.remove(own(c.cgroup));
  (void)net::owned::directory(where_.containers()).unmount(id);
}

error_or<> container_manager::remove(const container_record& c) {
  host_logs(where_.data).unlink(c.status.config, c.status.id);
  release(c);
  for (auto& parent : {where_.containers(), where_.exits(), where_.layers()})
    if (auto done = net::owned::directory(parent).remove(c.status.id); !done) return done;
  return {};
}

} // namespace troupe::actors::runtime
