#include "actors/kubelet/mounts/iscsi.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/framework/health/problems/iscsi_logout_failed.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include "policies/text/digest.hpp"
#include <fmt/format.h>

namespace troupe::actors::mounts {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

constexpr std::chrono::seconds login_limit{30}, disk_limit{10};
constexpr std::chrono::milliseconds disk_poll_interval{50};

std::string disks_below(const std::string& home) { return home + "/plugins/kubernetes.io/iscsi"; }

std::string uid_of(const std::string& pod_directory) { return fs::path(pod_directory).filename().string(); }

volumes::iscsi_disk read_disk(const fs::path& place) {
  auto value = api::parse_or_null(kubelet::text_of_file(place / "disk.json"));
  return !value.is_object() ? volumes::iscsi_disk() : volumes::iscsi_disk::of_record(value.get_object());
}

/// Returns an empty path if the pod uses no disk.
fs::path find_usage_file(const std::string& home, const std::string& pod_directory) {
  std::error_code ignored;
  for (const auto& place : fs::directory_iterator(disks_below(home), ignored))
    if (auto file = place.path() / "pods" / uid_of(pod_directory); fs::exists(file, ignored)) return file;
  return {};
}

/// Whether some pod uses another disk of the target, in the same session.
bool has_others(const std::string& home, const std::string& target) {
  std::error_code ignored;
  for (auto& place : fs::directory_iterator(disks_below(home), ignored))
    if (read_disk(place.path()).target == target) return true;
  return false;
}

} // namespace

task<> iscsi_sessions::serialize(std::string target, task<> steps) {
  const auto enqueue = [&](const kubelet::resume_function& resume) { waiting_[target].push_back(resume); };
  if (!waiting_.try_emplace(target).second) co_await kubelet::suspend_task(enqueue);
  const auto done = co_await kubelet::try_steps(std::move(steps));
  if (auto& queue = waiting_[target]; queue.empty()) {
    waiting_.erase(target);
  } else {
    const auto next = std::move(queue.front());
    queue.pop_front();
    next();
  }
  kubelet::or_throw(done);
}

task<std::string> iscsi_sessions::log_in(const kubelet::volume_use& use) {
  const auto disk = volumes::iscsi_disk_of(*use.what.volume);
  const auto record = api::json::serialize(disk.record());
  const auto place = fmt::format("{}/{}", disks_below(config_.home), text::sha256_hex(record));
  try { // The files come first, so that the login is undone after any failure.
    kubelet::write_file(place + "/disk.json", record, 0600);
    kubelet::write_file(fmt::format("{}/pods/{}", place, uid_of(use.directory)), "", 0600);
  } catch (const std::exception& error) {
    throw step_error(error.what());
  }
  const auto secrets = co_await read_secret(use);
  std::string last_error;
  // Each portal is a separate path to the disk, and one that works is enough.
  for (const auto& portal : disk.portals) {
    const auto commands = volumes::login_commands(disk, portal, secrets);
    const auto done = co_await run_all(use.directory, commands);
    if (!done) last_error = done.error().message();
  }
  const bool may_have_session = last_error.empty() || disk.portals.size() != 1;
  const auto deadline = self_.self().clock().now() + disk_limit;
  while (true) {
    for (const auto& portal : disk.portals)
      if (auto device = fmt::format("{}/{}", config_.disks, volumes::device_name(disk, portal)); fs::exists(device))
        co_return device;
    if (!may_have_session || self_.self().clock().now() >= deadline)
      throw step_error(fmt::format("failed to get any path for iscsi disk, last err seen:\n{}", last_error));
    ++expected_disks_;
    co_await wait_for(self_, disk_poll_interval);
    --expected_disks_;
  }
}

task<volumes::secret_words> iscsi_sessions::read_secret(const kubelet::volume_use& use) const {
  const auto reference = corev1::persistent_volume(*use.what.volume).spec().iscsi().secret_ref();
  const std::string name(reference.name()), ns(reference.ns().empty() ? use.pod->ns() : reference.ns());
  if (name.empty()) co_return volumes::secret_words();
  try {
    const auto secret = co_await api_.get(kubelet::api_paths::secrets, ns, name);
    co_return policies::node::secret_data(*secret);
  } catch (const step_error& error) {
    throw step_error(fmt::format("couldn't get secret {}/{} err: {}", ns, name, error.what()));
  }
}

task<error_or<>> iscsi_sessions::run_all(std::string owner, const std::vector<volumes::tolerant_command>& commands) {
  for (const auto& command : commands) {
    const auto result = co_await programs_.run(owner, command.words, login_limit);
    if (result.code == 0 || command.optional || std::ranges::count(command.fine, result.code) > 0) continue;
    if (result.code == -1 && !result.timed_out) co_return failure(result.output);
    co_return failure(result.status(), result.output);
  }
  co_return error_or<>();
}

task<> iscsi_sessions::release(std::string pod_directory) {
  // The search is repeated, because a login for this pod may have been ahead in the queue.
  while (true) {
    const auto usage_file = find_usage_file(config_.home, pod_directory);
    if (usage_file.empty()) co_return;
    const auto disk = read_disk(usage_file.parent_path().parent_path());
    auto released = kubelet::try_steps(serialize(disk.target, release_disk(usage_file, disk)));
    const auto done = co_await released;
    // Another pass would find the same file.
    if (!done)
      co_return health::reporter(self_.self())
          .record(health::iscsi_logout_failed, usage_file.string(), done.error().message());
  }
}

task<> iscsi_sessions::release_disk(fs::path usage_file, volumes::iscsi_disk disk) {
  const auto place = usage_file.parent_path().parent_path();
  std::error_code problem;
  fs::remove(usage_file, problem);
  if (problem) throw step_error(problem.message());
  if (disk.target.empty())
    health::reporter(self_.self()).record(health::iscsi_logout_failed, place.string(), "disk.json cannot be read");
  if (!fs::is_empty(place / "pods", problem)) co_return;
  (void)net::owned::directory(disks_below(config_.home)).remove(place.filename().string());
  if (has_others(config_.home, disk.target)) co_return;
  // An unresponsive target must not block the pod's deletion. Its session ends with the host.
  const auto commands = volumes::logout_commands(disk);
  const auto done = co_await run_all("", commands);
  if (!done) health::reporter(self_.self()).record(health::iscsi_logout_failed, disk.target, done.error().message());
}

} // namespace troupe::actors::mounts
