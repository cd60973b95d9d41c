#include "actors/kubelet/mounts/mounter.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/volume_group.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <iterator>

namespace troupe::actors::mounts {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

constexpr std::chrono::milliseconds first_pause{2}, longest_pause{100};

} // namespace

std::string real(const std::string& pod_directory) {
  std::error_code problem;
  auto out = fs::weakly_canonical(pod_directory, problem);
  return problem ? pod_directory : out.string();
}

std::string mount_point_of(const kubelet::volume_use& use) {
  auto& volume = *use.what.volume;
  return fmt::format("{}/volumes/{}/{}", real(use.directory), volumes::folder_of(volume), volume.name());
}

std::vector<volumes::mount_entry> mounter_state::table() const { return volumes::parse_mount_table(config.mounted()); }

bool mounter_state::is_mounted(const std::string& path) const {
  return std::ranges::any_of(table(), [&](auto& each) { return each.path == path; });
}

void mounter_state::run(const std::string& whose, const volumes::command_line& what, std::chrono::seconds limit,
                        tools::ended then) {
  programs->run(whose, what, limit, std::move(then));
  pause = first_pause;
  wake();
}

void mounter_state::wake() {
  if (std::exchange(armed, true)) return;
  self->delayed_send(self, pause, tick_atom::value);
  pause = std::min<caf::timespan>(2 * pause, longest_pause);
}

void mounter_state::woken() {
  armed = false;
  bool busy = programs->look();
  auto now = self->clock().now();
  std::vector<expected_disk> all;
  all.swap(expected);
  for (auto& each : all) {
    auto& portals = each.disk.portals;
    auto found = std::ranges::find_if(portals, [&](auto& portal) {
      return fs::exists(config.disks + "/" + volumes::device_name(each.disk, portal));
    });
    if (found != portals.end()) {
      auto device = config.disks + "/" + volumes::device_name(each.disk, *found);
      const auto iscsi = corev1::persistent_volume(*each.who->use->what.volume).spec().iscsi();
      mount_disk(each.who, device, std::string(iscsi.fs_type()), iscsi.read_only());
    } else if (now >= each.until) {
      fail(each.who, fmt::format("failed to get any path for iscsi disk, last err seen:\n{}", each.who->last_error));
    } else {
      expected.push_back(each);
    }
  }
  if (busy || !expected.empty() || programs->running() > 0) wake();
}

caf::result<std::string> mounter_state::publish(const shared<kubelet::volume_use>& use) {
  auto& volume = *use->what.volume;
  auto answer = self->make_promise<std::string>();
  auto at = mount_point_of(*use);
  auto& j = jobs[at];
  if (j) {
    j->answers.push_back(answer);
    return answer;
  }
  j = std::make_shared<job>();
  j->use = use;
  j->answers.push_back(answer);
  j->at = std::move(at);
  auto made = j; // One that fails at once is forgotten at once.
  if (volumes::is_remote(volume))
    mount_share(made);
  else if (corev1::persistent_volume(volume).spec().iscsi())
    log_in(made);
  else
    look_at_path(made);
  return answer;
}

void mounter_state::mount_share(const job_ptr& j) {
  auto& volume = *j->use->what.volume;
  auto command = volumes::share_command(volume, j->use->what.read_only, j->at);
  if (!is_mounted(j->at)) {
    auto more = programs->has("mount.nfs") ? "" : "\nThe host has no mount.nfs command. On Debian, install nfs-common.";
    return mount(j, command, more);
  }
  // Whoever touches files of a server that is gone waits for ever: a program of its own tries it first.
  run(j->use->directory, {"stat", "-t", j->at}, config.answer_limit, [=, this](const tools::end& how) {
    if (how.code == 0) return finish(j, j->at);
    auto& source = command[command.size() - 2];
    fail(j, how.timed_out ? fmt::format("{} did not respond", source) : fmt::format("{}: {}", source, how.output));
  });
}

/// A `local` volume is a directory, or a disk whose file system has to be mounted.
void mounter_state::look_at_path(const job_ptr& j) {
  std::string path(corev1::persistent_volume(*j->use->what.volume).spec().local().path());
  pool->submit(path, [=, this] {
    return [=, this]() -> std::function<void()> {
      std::error_code ignored;
      if (fs::is_block_file(path, ignored))
        return [=, this] {
          mount_disk(j, path,
                     std::string(corev1::persistent_volume(*j->use->what.volume).spec().local().fs_type().value_or("")),
                     false);
        };
      try {
        kubelet::use_directory(path, *j->use);
        return [=, this] { finish(j, path); };
      } catch (const std::exception& e) {
        return [=, this, why = std::string(e.what())] { fail(j, why); };
      }
    };
  });
}

void mounter_state::mount(const job_ptr& j, const volumes::command_line& command, const std::string& more) {
  std::error_code problem;
  fs::create_directories(j->at, problem);
  if (problem) return fail(j, fmt::format("mkdir {}: {}", j->at, problem.message()));
  run(j->use->directory, command, config.mount_limit, [=, this](const tools::end& how) {
    if (how.code == 0) return volumes::is_remote(*j->use->what.volume) ? finish(j, j->at) : give_to_pod(j);
    std::error_code ignored;
    fs::remove(j->at, ignored);
    fail(j, volumes::mount_problem(command, how) + more);
  });
}

void mounter_state::give_to_pod(const job_ptr& j) {
  if (j->use->change == policies::node::group_change::none) return finish(j, j->at);
  pool->submit(j->at, [=, this] {
    return [=, this]() -> std::function<void()> {
      try {
        kubelet::give_to_group(j->at, *j->use);
        return [=, this] { finish(j, j->at); };
      } catch (const std::exception& e) {
        return [=, this, why = std::string(e.what())] { fail(j, why); };
      }
    };
  });
}

void mounter_state::finish(const job_ptr& j, const std::string& path) {
  jobs.erase(j->at);
  for (auto& answer : j->answers)
    answer.deliver(path);
  j->over();
}

void mounter_state::fail(const job_ptr& j, const std::string& why) {
  jobs.erase(j->at);
  for (auto& answer : j->answers)
    answer.deliver(make_error(errc::runtime_failed, why));
  j->over();
}

mounter_actor::behavior_type mounter(mounter_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, mounter_config config) {
  auto& s = self->state;
  s.env = std::move(env);
  s.config = std::move(config);
  if (!s.config.mounted) s.config.mounted = [] { return kubelet::text_of_file("/proc/self/mountinfo"); };
  s.programs = std::make_unique<tools>(s.config.path, [self] { return self->clock().now(); });
  s.pool = std::make_unique<runtime::worker_pool>(self, s.env);
  dependencies(self, std::move(dir)).bind("apiserver", s.api);
  tell_state(self, [self] {
    auto& state = self->state;
    return api::json::object{{"programs", state.programs->running()},
                             {"expectedDisks", state.expected.size()},
                             {"work", state.pool->describe()}};
  });
  return {
      [](kubelet::prepare_atom, const shared<kubelet::volume_use>&) {},
      [self](kubelet::publish_atom, const shared<kubelet::volume_use>& use) { return self->state.publish(use); },
      [self](kubelet::unpublish_atom, const std::string& directory) { return self->state.release(directory); },
      [self](kubelet::grow_atom, const shared<kubelet::volume_use>& use) { return self->state.expand(use); },
      [self](tick_atom) { self->state.woken(); },
      [self](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        self->state.pool->done(worker, lane, next);
      },
  };
}

} // namespace troupe::actors::mounts
