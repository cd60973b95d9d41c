#include "actors/kubelet/mounts/mounter.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/volume_group.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/kubelet/volumes/disk_format.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace troupe::actors::mounts {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

constexpr std::chrono::seconds probe_limit{20};
constexpr int nothing_there = 2; ///< exit code of blkid

/// As the mount table has it: "8:1".
std::string number_of(const std::string& device) {
  struct stat s{};
  return ::stat(device.c_str(), &s) == 0 ? fmt::format("{}:{}", ::major(s.st_rdev), ::minor(s.st_rdev)) : "";
}

std::string mount_point_of(const kubelet::volume_use& use) {
  auto& volume = *use.what.volume;
  return fmt::format("{}/volumes/{}/{}", real(use.directory), volumes::folder_of(volume), volume.name());
}

task<> run_file_operation(kubelet::task_workers& workers, std::string path, std::function<void()> operation) {
  try {
    co_await workers.run(path, operation);
  } catch (const std::exception& error) {
    throw step_error(error.what());
  }
}

} // namespace

std::string real(const std::string& pod_directory) {
  std::error_code problem;
  auto out = fs::weakly_canonical(pod_directory, problem);
  return problem ? pod_directory : out.string();
}

std::vector<volumes::mount_entry> mounter_state::table() const { return volumes::parse_mount_table(config.mounted()); }

bool mounter_state::is_mounted(const std::string& path) const {
  return std::ranges::any_of(table(), [&](auto& each) { return each.path == path; });
}

caf::result<std::string> mounter_state::publish(const shared<kubelet::volume_use>& use) {
  const job j{use, mount_point_of(*use)};
  auto promise = self->make_promise<std::string>();
  auto& waiting = callers[j.path];
  waiting.push_back(promise);
  if (waiting.size() == 1) start_task(run_job(j));
  return promise;
}

task<> mounter_state::run_job(job j) {
  const auto mount_point = j.path;
  auto mounted = kubelet::try_steps(mount_volume(j));
  const auto done = co_await mounted;
  const auto finished = callers.extract(mount_point);
  for (const auto& caller : finished.mapped())
    done ? caller.deliver(j.path) : caller.deliver(make_error(errc::runtime_failed, done.error().message()));
}

task<> mounter_state::mount_volume(job& j) {
  const auto& volume = *j.use->what.volume;
  if (volumes::is_remote(volume)) return mount_share(j);
  if (!corev1::persistent_volume(volume).spec().iscsi()) return mount_local(j);
  return iscsi.serialize(volumes::iscsi_disk_of(volume).target, mount_iscsi(j));
}

task<> mounter_state::mount_share(const job& j) {
  const auto command = volumes::share_command(*j.use->what.volume, j.use->what.read_only, j.path);
  if (!is_mounted(j.path)) {
    const std::string hint =
        programs.has("mount.nfs") ? "" : "\nThe host has no mount.nfs command. On Debian, install nfs-common.";
    co_await mount(j, command, hint);
    co_return;
  }
  // Access to the files of an unreachable server blocks forever, so a separate process tries it first.
  const volumes::command_line check{"stat", "-t", j.path};
  const auto result = co_await programs.run(j.use->directory, check, config.answer_limit);
  if (result.code == 0) co_return;
  const auto& source = command.words().end()[-2];
  throw step_error(source + (result.timed_out ? " did not respond" : ": " + result.output));
}

task<> mounter_state::mount_iscsi(job& j) {
  const auto source = corev1::persistent_volume(*j.use->what.volume).spec().iscsi();
  const auto device = co_await iscsi.log_in(*j.use);
  co_await mount_disk(j, device, source.fs_type(), source.read_only());
}

/// A `local` volume is a directory, or a disk whose file system has to be mounted.
task<> mounter_state::mount_local(job& j) {
  const auto source = corev1::persistent_volume(*j.use->what.volume).spec().local();
  const std::string path(source.path()), type(source.fs_type().value_or(""));
  bool is_disk = false;
  const auto examine = [&] {
    std::error_code ignored;
    is_disk = fs::is_block_file(path, ignored);
    if (!is_disk) kubelet::use_directory(path, *j.use);
  };
  co_await run_file_operation(*workers, path, examine);
  if (is_disk)
    co_await mount_disk(j, path, type, false);
  else
    j.path = path;
}

task<> mounter_state::mount_disk(job& j, std::string device, std::string_view wanted_type, bool read_only) {
  const auto& volume = *j.use->what.volume;
  if (volumes::is_block(volume)) {
    j.path = device;
    co_return;
  }
  const auto mounted = table();
  if (std::ranges::count(mounted, j.path, &volumes::mount_entry::path) == 0) {
    const std::string type(wanted_type.empty() ? "ext4" : wanted_type);
    if (!volumes::is_disk_file_system(type))
      throw step_error(fmt::format("fsType {:?} is not the name of a disk file system", type));
    // If another pod uses the disk, its file system is intact and must not be checked.
    const bool in_use = std::ranges::count(mounted, number_of(device), &volumes::mount_entry::device) > 0;
    std::string hint;
    if (!in_use) hint = co_await prepare_file_system(j, device, type, read_only);
    const auto command = volumes::mount_command(type, volumes::mount_options(volume, read_only), device, j.path);
    co_await mount(j, command, hint);
  }
  const auto change_group = [&] { kubelet::give_to_group(j.path, *j.use); };
  if (j.use->change != policies::node::group_change::none) co_await run_file_operation(*workers, j.path, change_group);
}

task<std::string> mounter_state::prepare_file_system(const job& j, const std::string& device, const std::string& type,
                                                     bool read_only) {
  const auto& pod = j.use->directory;
  auto result = co_await programs.run(pod, volumes::probe_command(device), probe_limit);
  if (result.code != 0 && result.code != nothing_there)
    throw step_error(
        fmt::format("cannot detect the file system on {}: {}: {}", device, result.status(), result.output));
  const std::string found(volumes::format_in(result.output));
  if (found.empty()) {
    if (read_only)
      throw step_error(
          fmt::format("cannot mount unformatted disk {} as we are manipulating it in read-only mode", device));
    result = co_await programs.run(pod, volumes::format_command(type, device), config.repair_limit);
    if (result.code != 0)
      throw step_error(
          fmt::format("format of disk \"{}\" failed: type:(\"{}\") target:(\"{}\") errcode:({}) output:({})", device,
                      type, j.path, result.status(), result.output));
  } else if (!read_only) {
    result = co_await programs.run(pod, volumes::check_command(device), config.repair_limit);
    if (volumes::is_broken(result.code))
      throw step_error(
          fmt::format("'fsck' found errors on device {} but could not correct them: {}", device, result.output));
    if (found != type) co_return fmt::format("\nThe disk has {}, not {}.", found, type);
  }
  co_return std::string();
}

task<> mounter_state::mount(const job& j, const volumes::command_line& command, const std::string& hint) {
  std::error_code problem;
  fs::create_directories(j.path, problem);
  if (problem) throw step_error(fmt::format("mkdir {}: {}", j.path, problem.message()));
  const auto result = co_await programs.run(j.use->directory, command, config.mount_limit);
  if (result.code == 0) co_return;
  fs::remove(j.path, problem);
  throw step_error(volumes::mount_problem(command, result.view()) + hint);
}

task<> mounter_state::expand(shared<kubelet::volume_use> use) {
  const auto all = table();
  const auto mounted = std::ranges::find(all, mount_point_of(*use), &volumes::mount_entry::path);
  if (mounted != all.end()) { // Otherwise the volume is a directory, whose file system belongs to the host.
    const auto device = corev1::persistent_volume(*use->what.volume).spec().local().path();
    const auto command = volumes::grow_command(mounted->type, device, mounted->path);
    if (command.empty()) throw step_error(fmt::format("cannot expand a {} file system", mounted->type));
    const auto result = co_await programs.run(use->directory, command, config.repair_limit);
    if (result.code != 0)
      throw step_error(fmt::format("{} failed: {}: {}", command.program(), result.status(), result.output));
  }
  auto status = policies::node::grown_status(use->what);
  status["allocatedResourceStatuses"] = nullptr; // A merge patch removes a field by null.
  const auto call = apiserver::merge_patch(api.user(), kubelet::api_paths::volume_claims, use->what.claim->key(),
                                           {{"status", status}}, "status");
  co_await api.execute_checked(call);
}

mounter_actor::behavior_type mounter(mounter_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, mounter_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  if (!s.config.mounted) s.config.mounted = [] { return kubelet::text_of_file("/proc/self/mountinfo"); };
  s.workers = std::make_unique<kubelet::task_workers>(self, std::move(env));
  s.api.bind(dependencies(self, std::move(dir)), s.config.node, s.config.call_timeout);
  tell_state(self, [self] {
    auto& state = self->state;
    return api::json::object{{"programs", state.programs.running()},
                             {"expectedDisks", state.iscsi.expected_disks()},
                             {"work", state.workers->describe()}};
  });
  return {
      [](kubelet::prepare_atom, const shared<kubelet::volume_use>&) {},
      [self](kubelet::publish_atom, const shared<kubelet::volume_use>& use) { return self->state.publish(use); },
      [self](kubelet::unpublish_atom, const std::string& directory) {
        return self->respond_with(self->state.release(directory));
      },
      [self](kubelet::grow_atom, const shared<kubelet::volume_use>& use) {
        return self->respond_with(self->state.expand(use));
      },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.workers->done(worker, lane, next);
      },
  };
}

// How volumes leave a pod that has ended, whether their servers answer or not.

task<> mounter_state::release(std::string pod_directory) {
  programs.stop(pod_directory);
  const auto paths = volumes::mounts_of_pod(table(), real(pod_directory));
  for (const auto& path : paths) {
    const volumes::command_line plain{"umount", path};
    auto result = co_await programs.run("", plain, config.unmount_limit);
    if (result.code != 0 && is_mounted(path)) {
      // The server may be unreachable. Data that has not been written yet is lost.
      const volumes::command_line force{"umount", "-i", "-f", "-l", path};
      result = co_await programs.run("", force, config.unmount_limit);
      if (is_mounted(path))
        throw step_error(fmt::format("UnmountVolume.TearDown failed for volume \"{}\" : unmount failed: {}\n"
                                     "Unmounting arguments: {}\nOutput: {}",
                                     fs::path(path).filename().string(), result.status(), path, result.output));
    }
    std::error_code ignored;
    fs::remove(path, ignored); // This removes only an empty directory.
  }
  co_await iscsi.release(pod_directory);
}

} // namespace troupe::actors::mounts
