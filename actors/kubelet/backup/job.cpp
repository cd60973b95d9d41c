#include "actors/kubelet/backup/job.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/events/recorder.hpp"
#include "actors/kubelet/backup/freeze.hpp"
#include "actors/kubelet/backup/journal_files.hpp"
#include "actors/kubelet/backup/restic.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/runtime/interface/client.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/pod_claim.hpp"
#include "policies/framework/health/problems/volume_cleanup_failed.hpp"
#include "policies/framework/health/problems/volume_cleanup_unreadable.hpp"
#include "policies/text/encoding.hpp"
#include "storage/files/replace.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace {

constexpr std::string_view backup_scratch_prefix = ".backup-";
/// How long the post hooks of a canceled job can keep its slot.
constexpr std::chrono::seconds canceled_hook_grace{10};
/// A hook enforces its own timeout, which starts only after the hooks before it.
constexpr std::chrono::years hook_response_timeout{1};
constexpr std::chrono::milliseconds backup_poll_interval{100};
constexpr std::chrono::seconds container_exit_delay_max{2};
/// This covers the first two restarts of a container.
constexpr std::chrono::seconds container_restart_delay_max{15};

struct backup_job_state {
  static inline const char* name = "volume_backup_job";
  std::unique_ptr<backup_job> job;
};
using backup_job_self = stateful<backup_job_state, backup_job_actor::base>;

task<> clean_up_backup_job(backup_job& job) {
  error_or<> done;
  try {
    done = co_await job.resume_pods();
    job.remove_scratch_directories();
  } catch (const std::runtime_error& error) {
    done = failure(error.what());
  }
  if (done) co_return;
  job.problems().record(health::volume_cleanup_failed, "", text::valid_utf8(done.error().message()));
}

task<policies::cluster::job_results> dispatch_backup_job(backup_job& job, policies::cluster::volume_job request) {
  using enum policies::cluster::volume_job_kind;
  policies::cluster::job_results results;
  switch (request.kind) {
  case backup:
    results.snapshots = co_await save_volumes(job, request.volumes);
    break;
  case restore:
    results.has_stale_mount = co_await restore_volume(job, request.volumes.at(0));
    break;
  case prune:
    prune_repositories(job, request.volumes);
    break;
  case check:
    results.repository_error = check_repository(job, request.volumes.at(0));
    break;
  case drill:
    results.repository_error = drill_restore(job, request.volumes.at(0));
    break;
  case cleanup:
    break; // Every job begins with that.
  }
  co_return results;
}

task<> run_backup_job(backup_job_self* self, policies::cluster::volume_job request) {
  auto& job = *self->state.job;
  bool is_loaded = false;
  try {
    co_await job.load_journal();
    is_loaded = true;
    co_await clean_up_backup_job(job);
    auto results = co_await dispatch_backup_job(job, request);
    job.channel->report_outcome({.results = std::move(results)});
  } catch (const std::runtime_error& error) {
    job.channel->report_outcome({.error = text::valid_utf8(error.what()),
                                 .is_repository_error = dynamic_cast<const restic_failure*>(&error) != nullptr});
    if (!is_loaded) job.problems().record(health::volume_cleanup_unreadable, "", error.what());
  }
  if (is_loaded) co_await clean_up_backup_job(job);
  self->quit();
}

backup_job_actor::behavior_type backup_job_behavior(backup_job_self* self, const volume_agent_config& config,
                                                    const std::shared_ptr<backup_channel>& channel,
                                                    const policies::cluster::volume_job& request,
                                                    const backup_job_setup& setup) {
  tell_state(self, [kind = request.kind] { return api::json::object{{"kind", policies::cluster::name_of(kind)}}; });
  self->state.job = std::make_unique<backup_job>(self->core(), config, channel, setup);
  self->defer("run", [self, request] { start_task(run_backup_job(self, request)); });
  return {[self](cancel_atom) { self->state.job->interrupt_wait(); }};
}

/// Only the pod's Events get the output of a hook, because the status of backups is visible in the whole cluster.
task<> record_hook_failure(const backup_job& job, std::string pod_uid, std::string message) {
  const auto& node = job.config.node->config;
  const auto pods =
      co_await send_request(job.core(), job.config.parent, node.call_timeout, synced_pods_atom::value).or_error();
  if (!pods) co_return;
  for (const auto& pod : **pods)
    if (pod->uid() == pod_uid)
      events::record(node.recorder, apiserver::node(node.facts.name), "kubelet", node.facts.name, *pod, true,
                     "FailedBackupHook", message);
}

bool uses_any_claim(corev1::pod pod, const job_volumes& volumes) {
  return std::ranges::any_of(volumes, [&](const job_volume& each) {
    return static_cast<bool>(policies::volumes::volume_for_claim(pod, each.target.ns, each.target.claim));
  });
}

} // namespace

runtime::client backup_job::cri() const {
  return {core_, config.node->config.runtime, config.node->config.runtime_timeout};
}

task<pod_list> backup_job::pods_using(job_volumes volumes) const {
  const auto active =
      co_await send_request(core_, config.parent, config.node->config.call_timeout, synced_pods_atom::value);
  pod_list users;
  for (const auto& pod : *active)
    if (uses_any_claim(*pod, volumes)) users.push_back(pod);
  co_return users;
}

void backup_job::interrupt_wait() {
  if (const auto callback = std::exchange(on_cancel_, nullptr)) callback();
}

void backup_job::on_cancel(std::function<void()> callback) {
  on_cancel_ = std::move(callback);
  if (channel->canceled) interrupt_wait();
}

void backup_job::queue_hook(const backup_hook& hook, hook_kind kind, const hook_callback& finish) {
  auto& last = last_hooks_[hook.container];
  last = spawn_backup_hook(core_.self(), config.node, hook, last, kind == hook_kind::pre ? channel : nullptr);
  channel->report_hook(hook.container, last);
  send_request(core_, last, hook_response_timeout, run_atom::value)
      .then([finish] { finish({}); },
            [finish, label = hook.label](caf::error& reason) {
              finish(failure(code_of(reason) == errc::runtime_failed ? user_text(reason) : label + " was interrupted"));
            });
}

void backup_job::abandon_hook(const std::string& label, caf::timespan grace, const hook_callback& finish) {
  if (!canceled_at_) canceled_at_ = steady_now();
  const auto remaining = std::max<caf::timespan>(*canceled_at_ + grace - steady_now(), caf::timespan(0));
  core_.after("abandon_hook", remaining, [label, finish] {
    finish(failure(error_code::canceled, label + " has not finished, and continues in the background"));
  });
}

task<error_or<>> backup_job::run_hook(backup_hook hook, hook_kind kind) {
  const caf::timespan grace = kind == hook_kind::post ? canceled_hook_grace : caf::timespan(0);
  completion<error_or<>> ended;
  queue_hook(hook, kind, ended.callback());
  on_cancel([this, kind, grace, label = hook.label, actor = last_hooks_.at(hook.container),
             finish = hook_callback(ended.callback())] {
    // A post hook must finish, because it unlocks the application.
    if (kind == hook_kind::pre) actors::notify(actor, cancel_atom::value);
    abandon_hook(label, grace, finish);
  });
  auto result = co_await ended;
  on_cancel_ = nullptr;
  co_return result;
}

task<bool> backup_job::has_container_ended(std::string id) const {
  const backup_hook exact{.container = std::move(id)};
  for (const auto deadline = steady_now() + container_exit_delay_max;;) {
    const auto running = co_await find_hook_container(exact);
    if (running.empty()) co_return true;
    if (steady_now() >= deadline) co_return false;
    co_await wait_for(core_, backup_poll_interval);
  }
}

task<std::string> backup_job::find_hook_container(backup_hook hook) const {
  const auto existing = co_await cri().list();
  for (const auto& each : existing->containers) {
    if (each.state != runtime::container_state::running) continue;
    const auto uid = each.config.labels.find("io.kubernetes.pod.uid");
    const bool is_in_pod = uid != each.config.labels.end() && uid->second == hook.pod_uid;
    if (each.id == hook.container || (is_in_pod && each.config.name == hook.container_name)) co_return each.id;
  }
  co_return std::string();
}

task<std::string> backup_job::await_hook_container(backup_hook hook) const {
  const auto may_restart = [&](const api::object_ptr& pod) {
    return pod->uid() == hook.pod_uid && !pod->deleting() && corev1::pod(*pod).spec().restart_policy() != "Never";
  };
  for (const auto deadline = steady_now() + container_restart_delay_max;;) {
    auto id = co_await find_hook_container(hook);
    if (!id.empty() || hook.pod_uid.empty()) co_return id;
    // A kubelet that has just started does not know its pods yet.
    const auto timeout = config.node->config.call_timeout;
    const auto pods = co_await send_request(core_, config.parent, timeout, synced_pods_atom::value).or_error();
    if (pods && std::ranges::none_of(**pods, may_restart)) co_return id;
    if (steady_now() >= deadline || channel->canceled) {
      problems().record(health::volume_cleanup_failed, "",
                        hook.label + " was skipped, because its container has ended");
      co_return id;
    }
    co_await wait_for(core_, backup_poll_interval);
  }
}

task<> backup_job::run_pre_hook(backup_hook hook) {
  channel->throw_if_canceled();
  journal_.pre_hook_container = hook.container;
  save_journal();
  const auto result = co_await run_hook(hook, hook_kind::pre);
  channel->throw_if_canceled();
  journal_.pre_hook_container.clear();
  save_journal();
  if (result) co_return;
  const bool has_ended = co_await has_container_ended(hook.container);
  if (has_ended) co_return;
  co_await record_hook_failure(*this, hook.pod_uid, result.error().message());
  unwrap(result);
}

task<error_or<>> backup_job::run_post_hook(backup_hook hook) {
  // The container can also end while the hook runs. A hook that always ends its container must not repeat forever.
  constexpr int attempts_max = 2;
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    hook.container = co_await await_hook_container(hook);
    if (hook.container.empty()) break;
    if (hook.container == journal_.pre_hook_container && !last_hooks_.contains(hook.container))
      co_await outlast_pre_hook(hook);
    auto result = co_await run_hook(hook, hook_kind::post);
    if (result) co_return result;
    // If the node is stopping, this throws, and the hook stays in the journal for the next start.
    const bool has_ended = co_await has_container_ended(hook.container);
    if (has_ended) continue;
    co_await record_hook_failure(*this, hook.pod_uid, result.error().message());
    co_return result;
  }
  spdlog::info("volume_backup: hook_skipped hook={:?} reason=container_ended", hook.label);
  co_return error_or<>();
}

task<> backup_job::outlast_pre_hook(backup_hook post) {
  // The pre hook has usually ended, and the application should not wait for its timeout.
  queue_hook(post, hook_kind::post, [](const error_or<>&) {});
  completion<> expired;
  core_.after("pre_hook_timeout", post.timeout, expired.callback());
  on_cancel(expired.callback());
  co_await expired;
  channel->throw_if_canceled();
}

std::string backup_job::path_of(const job_volume& volume) const {
  return volume_path(config.home, volume.target.handle);
}

void backup_job::save_journal() const {
  const auto name = backup_journal_name(journal_number_);
  if (journal_.is_empty()) return unwrap(net::owned::directory(config.home).remove(name));
  unwrap(storage::files::replace(std::filesystem::path(config.home) / name, journal_.encode(),
                                 storage::files::durability::power_failure, {.parent_mode = 0700}));
}

task<> backup_job::load_journal() {
  journal_reservation_ = try_reserve_backup_journal(journal_number_);
  while (!journal_reservation_) {
    co_await wait_for(core_, backup_poll_interval);
    journal_reservation_ = try_reserve_backup_journal(journal_number_);
  }
  journal_ = read_backup_journal(config.home, journal_number_);
  journal_.ns = ns_;
}

std::string backup_job::create_scratch_directory(const std::string& volume) {
  // The name is unique, because the restic of a killed node can outlive it for a moment.
  const auto name = fmt::format("{}{:016x}", backup_scratch_prefix, config.node->env->random()());
  std::string path = std::filesystem::path(volume).replace_filename(name);
  journal_.directories.push_back(path);
  save_journal();
  unwrap(net::owned::make_directories(path, 0700));
  return path;
}

std::string backup_job::create_scratch_beside(const job_volume& volume) {
  prepare_volume_home(config.home, volume.target.handle);
  return create_scratch_directory(path_of(volume));
}

void backup_job::thaw_later(const std::string& freezer) {
  journal_.freezers.push_back(freezer);
  save_journal();
}

void backup_job::run_later(const backup_hook& hook) {
  journal_.post_hooks.push_back(hook);
  save_journal();
}

task<error_or<>> backup_job::resume_pods() {
  for (const auto& freezer : journal_.freezers)
    cgroup_freeze::thaw(freezer);
  journal_.freezers.clear();
  // A container that must first restart is last, so that it does not delay the other pods.
  std::vector<backup_hook> hooks, delayed;
  for (const auto& hook : journal_.post_hooks) {
    const auto running = co_await find_hook_container(hook);
    (running.empty() ? delayed : hooks).push_back(hook);
  }
  hooks.insert(hooks.end(), delayed.begin(), delayed.end());
  error_or<> done;
  for (const auto& hook : hooks) {
    auto result = co_await run_post_hook(hook);
    if (!result) done = std::move(result);
  }
  journal_.post_hooks.clear();
  journal_.pre_hook_container.clear();
  co_return done;
}

void backup_job::remove_scratch_directories() {
  for (const auto& saved : journal_.directories) {
    const std::filesystem::path path(saved);
    const std::string name = path.filename();
    if (!name.starts_with(backup_scratch_prefix)) throw command_error(saved + " is not a directory of a backup");
    const net::owned::directory parent(path.parent_path());
    unwrap(parent.unmount(name));
    unwrap(parent.remove(name));
  }
  journal_.directories.clear();
  save_journal();
}

backup_job_actor spawn_backup_job(caf::local_actor& parent, const volume_agent_config& config,
                                  std::shared_ptr<backup_channel> channel, policies::cluster::volume_job request,
                                  const backup_job_setup& setup) {
  return spawn_blocking(parent, *config.node->env, backup_job_behavior, config, std::move(channel), std::move(request),
                        setup);
}

} // namespace troupe::actors::kubelet
