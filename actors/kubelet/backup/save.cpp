#include "actors/kubelet/backup/freeze.hpp"
#include "actors/kubelet/backup/job.hpp"
#include "actors/kubelet/backup/snapshot_group.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/mounts.hpp"
#include "policies/kubelet/volumes/backup_rules.hpp"
#include <filesystem>
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace {

struct volume_writer {
  std::string uid{}, name{}, freezer{}, hook_container{};
  policies::node::pod_backup_rules rules{};
  std::map<std::string, std::string> containers{}; ///< The IDs of those that run, by name

  [[nodiscard]] backup_hook hook(std::string_view kind, const std::vector<std::string>& command) const {
    if (hook_container.empty())
      throw command_error(
          fmt::format("cannot run the hooks of pod {}: container {} is not running", name, rules.container));
    return {fmt::format("the {} hook of pod {}", kind, name),
            hook_container,
            command,
            rules.hook_timeout,
            uid,
            rules.container};
  }
};

/// Returns the pods that use the volumes and have a running container.
task<std::vector<volume_writer>> find_volume_writers(const backup_job& job, const job_volumes& volumes) {
  const auto pods = co_await job.pods_using(volumes);
  const auto existing = co_await job.cri().list();
  std::vector<volume_writer> writers;
  for (const auto& pod : pods) {
    volume_writer writer{.name = std::string(pod->name()), .rules = unwrap(policies::node::backup_rules_of(*pod))};
    for (const auto& container : existing->containers) {
      const auto uid = container.config.labels.find("io.kubernetes.pod.uid");
      if (uid == container.config.labels.end() || uid->second != pod->uid()) continue;
      if (container.state != runtime::container_state::running) continue;
      const auto groups = runtime::files::read(fmt::format("/proc/{}/cgroup", container.pid));
      const auto freezer = policies::node::freezer_file(groups.value_or(""), uid->second);
      if (runtime::files::exists(freezer)) {
        writer.freezer = freezer;
      } else if (writer.rules.freeze_timeout.count() != 0) {
        const bool has_ended = co_await job.has_container_ended(container.id);
        if (has_ended) continue;
      }
      writer.uid = uid->second;
      writer.containers[container.config.name] = container.id;
      if (container.config.name == writer.rules.container) writer.hook_container = container.id;
    }
    // A container that has ended runs no hooks. Only a name that the pod does not have is an error.
    const auto runs_hooks = [&](corev1::container each) { return each.name() == writer.rules.container; };
    if (writer.hook_container.empty() && corev1::pod(*pod).spec().containers().find_if(runs_hooks))
      writer.rules.pre_hook = writer.rules.post_hook = {};
    if (!writer.uid.empty()) writers.push_back(std::move(writer));
  }
  co_return writers;
}

/// Returns a caveat if a running container has mounted a subPath of `directory` that now names another file.
std::string replaced_sub_path(const volume_writer& writer, const std::string& directory,
                              const std::vector<std::string>& points) {
  for (const auto& container : writer.containers) {
    const auto pins = fmt::format("/{}/containers/{}/subpaths/", writer.uid, container.first);
    for (const auto& point : points) {
      if (point.find(pins) == std::string::npos) continue;
      std::error_code error;
      const std::string source = std::filesystem::read_symlink(point + ".source", error);
      if (!source.starts_with(directory + "/")) continue;
      const bool leaves_volume = (std::filesystem::relative(source, directory, error) / "").native().starts_with("../");
      if (leaves_volume || !std::filesystem::equivalent(point, source, error))
        return fmt::format("subPath {:?} was replaced, so the backup lacks what pod {} wrote there; copy that data "
                           "from the pod before you restart it",
                           source.substr(directory.size() + 1), writer.name);
    }
  }
  return {};
}

/// A pod keeps its mount if a directory is replaced, so the backup would miss the pod's data. This fails for a whole
/// volume. For a subPath it returns a caveat, because the rest of the volume still needs its backup.
std::string check_pod_mounts(const backup_job& job, const job_volumes& volumes,
                             const std::vector<volume_writer>& writers) {
  const auto points = net::owned::mount_points("");
  std::string caveat;
  for (const auto& volume : volumes)
    for (const auto& writer : writers) {
      const auto suffix = fmt::format("/{}/volumes/troupe~local/{}/mount", writer.uid, volume.target.volume);
      for (const auto& point : points) {
        if (!point.ends_with(suffix)) continue;
        std::error_code error;
        // A mount over the volume propagates to `point`, but not into the containers.
        if ((!std::filesystem::equivalent(point, job.path_of(volume), error) && !error) ||
            net::owned::has_hidden_mount(point))
          throw command_error(
              fmt::format("{} was replaced, and pod {} still uses the former directory; copy any data that "
                          "you need from the pod, and delete the pod",
                          job.path_of(volume), writer.name));
      }
      if (caveat.empty()) caveat = replaced_sub_path(writer, job.path_of(volume), points);
    }
  return caveat;
}

task<> record_while_frozen(backup_job& job, snapshot_group& group, const std::vector<volume_writer>& writers) {
  std::vector<std::string> freezers;
  auto timeout = std::chrono::milliseconds::max();
  for (const auto& writer : writers) {
    if (writer.rules.freeze_timeout.count() == 0) continue;
    if (writer.freezer.empty())
      throw command_error(fmt::format("pod {} has no cgroup to freeze; annotate it with "
                                      "troupe.dev/backup-freeze-timeout=0s to copy its files while they change",
                                      writer.name));
    timeout = std::min(timeout, writer.rules.freeze_timeout);
    freezers.push_back(writer.freezer);
    job.thaw_later(writer.freezer);
  }
  group.stage_changes();
  const bool freezes_all = freezers.size() == writers.size();
  const auto pause_probes = [&](std::chrono::milliseconds length) {
    for (const auto& writer : writers)
      if (writer.rules.freeze_timeout.count() != 0)
        job.config.node->paused_probes->pause(writer.uid, job.steady_now(), length);
  };
  // After a failure, the pause ends with the freeze's timeout.
  constexpr std::chrono::seconds thaw_margin{1};
  if (!freezers.empty()) pause_probes(timeout + thaw_margin);
  {
    const cgroup_freeze freeze(std::move(freezers), timeout);
    co_await freeze.wait_until_frozen(job.core());
    group.record(freeze, freezes_all);
  }
  pause_probes(thaw_margin);
}

} // namespace

task<std::vector<policies::cluster::saved_snapshot>> save_volumes(backup_job& job, job_volumes volumes) {
  snapshot_group group(job, volumes);
  group.upload_live_files();
  const auto writers = co_await find_volume_writers(job, volumes);
  auto caveat = check_pod_mounts(job, volumes, writers);
  const auto pods = co_await job.pods_using(volumes);
  for (const auto& pod : pods) {
    const auto writer = std::ranges::find(writers, pod->uid(), &volume_writer::uid);
    const bool runs_hooks = writer != writers.end() && !writer->hook_container.empty();
    if (caveat.empty()) caveat = policies::node::backup_caveat(*pod, runs_hooks);
  }
  for (const auto& writer : writers) {
    if (!writer.rules.post_hook.empty()) job.run_later(writer.hook("post", writer.rules.post_hook));
    if (writer.rules.pre_hook.empty()) continue;
    const auto hook = writer.hook("pre", writer.rules.pre_hook);
    job.channel->report_progress("running " + hook.label);
    co_await job.run_pre_hook(hook);
  }
  co_await record_while_frozen(job, group, writers);
  const auto afterwards = co_await find_volume_writers(job, volumes);
  for (const auto& writer : afterwards)
    if (std::ranges::find(writers, writer.uid, &volume_writer::uid) == writers.end())
      throw command_error(fmt::format("pod {} started during the backup; try again", writer.name));
  if (caveat.empty()) caveat = check_pod_mounts(job, volumes, afterwards);
  for (const auto& writer : writers)
    if (!writer.rules.pre_hook.empty() &&
        std::ranges::count(afterwards, writer.containers, &volume_writer::containers) == 0)
      caveat = fmt::format("a container of pod {} stopped or started after its pre hook began", writer.name);
  const auto resumed = co_await job.resume_pods();
  job.save_journal();
  unwrap(resumed);
  auto results = group.commit(caveat);
  // A debug pod has no hook, so a volume needs its hook until a pod sets the annotation to an empty value.
  const bool has_hook = std::ranges::any_of(writers, [](const auto& each) { return !each.rules.pre_hook.empty(); });
  const bool waives_hook = std::ranges::any_of(pods, [](const auto& pod) {
    return api::string_at(pod->annotations(), {"troupe.dev/backup-pre-hook"}, "unset").empty();
  });
  if (has_hook || waives_hook)
    for (auto& each : results)
      each.has_hook = has_hook;
  co_return results;
}

} // namespace troupe::actors::kubelet
