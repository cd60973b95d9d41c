#include "actors/framework/base/error.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/kubelet/volumes/disk_format.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

/// The file system of a disk: made where the disk is empty, checked, and mounted for the pod.
namespace troupe::actors::mounts {

namespace volumes = policies::volumes;

namespace {

constexpr std::chrono::seconds probe_limit{20};
constexpr int nothing_there = 2; ///< exit code of blkid

/// As the mount table has it: "8:1".
std::string number_of(const std::string& device) {
  struct stat s{};
  return ::stat(device.c_str(), &s) == 0 ? fmt::format("{}:{}", ::major(s.st_rdev), ::minor(s.st_rdev)) : "";
}

} // namespace

void mounter_state::mount_disk(const job_ptr& j, const std::string& device, const std::string& wanted_type,
                               bool read_only) {
  auto& volume = *j->use->what.volume;
  if (volumes::is_block(volume)) return finish(j, device);
  auto all = table();
  if (std::ranges::any_of(all, [&](auto& each) { return each.path == j->at; })) return give_to_pod(j);
  auto type = wanted_type.empty() ? std::string("ext4") : wanted_type;
  auto then = volumes::mount_command(type, volumes::mount_options(volume, read_only), device, j->at);
  // Another pod uses it: its file system is fine, and must not be checked.
  auto number = number_of(device);
  if (std::ranges::any_of(all, [&](auto& each) { return each.device == number; })) return mount(j, then);
  run(j->use->directory, volumes::probe_command(device), probe_limit, [=, this](const tools::end& how) {
    if (how.code != 0 && how.code != nothing_there)
      return fail(
          j, fmt::format("cannot detect the file system on {}: {}: {}", device, volumes::end_text(how), how.output));
    auto found = volumes::format_in(how.output);
    if (!found.empty()) return read_only ? mount(j, then) : check(j, device, type, found, then);
    if (read_only)
      return fail(j,
                  fmt::format("cannot mount unformatted disk {} as we are manipulating it in read-only mode", device));
    format(j, device, type, then);
  });
}

void mounter_state::format(const job_ptr& j, const std::string& device, const std::string& type,
                           const volumes::command_line& then) {
  run(j->use->directory, volumes::format_command(type, device), config.repair_limit, [=, this](const tools::end& how) {
    if (how.code == 0) return mount(j, then);
    fail(j, fmt::format("format of disk \"{}\" failed: type:(\"{}\") target:(\"{}\") errcode:({}) output:({})", device,
                        type, j->at, volumes::end_text(how), how.output));
  });
}

void mounter_state::check(const job_ptr& j, const std::string& device, const std::string& type,
                          const std::string& found, const volumes::command_line& then) {
  run(j->use->directory, volumes::check_command(device), config.repair_limit, [=, this](const tools::end& how) {
    if (volumes::is_broken(how.code))
      return fail(j,
                  fmt::format("'fsck' found errors on device {} but could not correct them: {}", device, how.output));
    auto more = found == type ? std::string() : fmt::format("\nThe disk has {}, not {}.", found, type);
    mount(j, then, more);
  });
}

caf::result<void> mounter_state::expand(const shared<kubelet::volume_use>& use) {
  auto answer = self->make_promise<void>();
  const auto all = table();
  const auto mounted = std::ranges::find(all, mount_point_of(*use), &volumes::mount_entry::path);
  if (mounted == all.end()) { // The volume is a directory, whose file system belongs to the host.
    start_task(report_expansion(use, answer));
    return answer;
  }
  const auto device = corev1::persistent_volume(*use->what.volume).spec().local().path();
  const auto command = volumes::grow_command(mounted->type, device, mounted->path);
  if (command.empty()) {
    answer.deliver(make_error(errc::runtime_failed, fmt::format("cannot expand a {} file system", mounted->type)));
    return answer;
  }
  run(use->directory, command, config.repair_limit, [=, this](const tools::end& how) mutable {
    if (how.code == 0) return start_task(report_expansion(use, answer));
    answer.deliver(make_error(errc::runtime_failed,
                              fmt::format("{} failed: {}: {}", command.front(), volumes::end_text(how), how.output)));
  });
  return answer;
}

task<> mounter_state::report_expansion(shared<kubelet::volume_use> use, response_promise<void> answer) {
  auto status = policies::node::grown_status(use->what);
  status["allocatedResourceStatuses"] = nullptr; // A merge patch removes a field by null.
  const auto call = apiserver::merge_patch(apiserver::node(config.node), {"", "v1", "persistentvolumeclaims"},
                                           use->what.claim->key(), {{"status", status}}, "status");
  if (!api) {
    answer.deliver(make_error(errc::unavailable, "the API server is not available"));
    co_return;
  }
  try {
    const shared<apiserver::reply> reply = co_await self->request(api, config.call_timeout, call_atom::value, call);
    if (reply->ok())
      answer.deliver();
    else
      answer.deliver(make_error(errc::runtime_failed, std::string(reply->message())));
  } catch (const request_error& error) {
    answer.deliver(error.cause());
  }
}

} // namespace troupe::actors::mounts
