#include "actors/kubelet/backup/agent.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/backup/journal_files.hpp"
#include "actors/kubelet/backup/session.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "policies/text/encoding.hpp"
#include <filesystem>
#include <list>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

namespace {

using backup_agent_actor = volume_agent_actor::extend_with<backup_job_listener>;

constexpr std::chrono::minutes backup_session_silence_max{10};
constexpr std::size_t backup_sessions_max = 64;

struct volume_sizer_state {
  static inline const char* name = "volume_sizer";
};

policies::cluster::directory_size reported_volume_size(const std::string& home, const std::string& handle,
                                                       std::chrono::steady_clock::time_point deadline) try {
  const auto path = volume_path(home, handle);
  if (!std::filesystem::exists(path)) return {.state = policies::cluster::directory_size::status::missing};
  const auto size = measure_volume(path, [deadline] { return std::chrono::steady_clock::now() < deadline; });
  if (!size.error.empty()) throw std::runtime_error(size.error);
  if (!size.complete) return {};
  return {.bytes = size.bytes};
} catch (const std::runtime_error& error) {
  return {.state = policies::cluster::directory_size::status::unknown, .error = text::valid_utf8(error.what())};
}

volume_agent_actor::behavior_type volume_sizer(stateful<volume_sizer_state, volume_agent_actor::base>* self,
                                               const std::string& home) {
  return {[=](call_atom, const std::string&, const std::string& arguments, const std::string&) -> backup_reply {
    self->quit();
    const auto request = policies::cluster::measure_request::decode(arguments);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(request.seconds.value_or(0));
    policies::cluster::directory_sizes sizes;
    for (const auto& handle : request.handles)
      sizes[handle] = reported_volume_size(home, handle, deadline);
    return backup_reply_of(policies::cluster::encode_sizes(sizes));
  }};
}

/// Returns an empty string if the journal does not say. Its cleanup reports an unreadable one.
std::string namespace_of_backup_journal(const std::string& home, std::size_t number) try {
  return read_backup_journal(home, number).ns;
} catch (const std::runtime_error&) {
  return {};
}

struct backup_agent_state {
  static inline const char* name = "volume_backup_agent";
  using self_pointer = stateful<backup_agent_state, backup_agent_actor::base>*;
  explicit backup_agent_state(self_pointer actor) : self(actor) {}

  /// Returns null if no session matches.
  template <class Predicate> agent_session* find(Predicate matches) {
    const auto found = std::ranges::find_if(sessions, matches);
    return found == sessions.end() ? nullptr : &*found;
  }
  agent_session* find_open(const std::string& id) {
    return find([&](const agent_session& each) { return !each.is_closed() && each.arguments.session == id; });
  }
  agent_session* find_by_job(std::uint64_t number) {
    return find([=](const agent_session& each) { return each.follows_job(number); });
  }
  bool is_journal_in_use(std::size_t number) {
    return find([=](const agent_session& each) { return each.journal == number; }) != nullptr;
  }

  backup_reply call(const std::string& operation, const std::string& document, const std::string& data);
  backup_reply open(const policies::cluster::session_arguments& arguments);
  backup_reply cancel_scheduled_sessions();
  void run(agent_session& session, error_or<policies::cluster::volume_job> request);
  void queue_cleanups();
  /// Call this after a session was opened, revoked or closed, or a job has exited. It deletes finished sessions.
  void update_admissions();
  void close_silent_sessions();
  void actor_exited(const caf::actor_addr& address);

  self_pointer self;
  volume_agent_config config;
  std::list<agent_session> sessions; ///< Oldest first
  std::uint64_t last_job_number = 0;
  backup_hook_table unfinished_hooks;
  actor_timer admission_timer{self->core(), "update_admissions", [this] { update_admissions(); }};
  actor_timer silence_timer{self->core(), "close_silent_sessions", [this] { close_silent_sessions(); }};
};

backup_reply backup_agent_state::open(const policies::cluster::session_arguments& arguments) {
  auto* session = find_open(arguments.session);
  if (!session) {
    const bool is_restore = arguments.scope.kind == policies::cluster::job_class::restore;
    if (sessions.size() >= (is_restore ? 2 : 1) * backup_sessions_max)
      return backup_reply_of(policies::cluster::session_grant{.is_busy = true}.encode());
    queue_cleanups();
    session = &sessions.emplace_back(self->core(), arguments, self->current_sender());
    if (session->caller) self->monitor(session->caller);
    silence_timer.start(backup_session_silence_max);
    update_admissions();
  }
  session->last_call = self->clock().now();
  if (session->is_waiting() && arguments.waits) return session->await_grant();
  return backup_reply_of(session->grant().encode());
}

backup_reply backup_agent_state::cancel_scheduled_sessions() {
  policies::cluster::canceled_jobs canceled;
  for (auto& each : sessions) {
    if (!each.arguments.is_scheduled || each.is_closed()) continue;
    if (!each.is_revoked()) canceled.progress.try_emplace(each.arguments.scope.label(), each.progress());
    each.revoke(policies::cluster::session_revocation::canceled);
  }
  update_admissions();
  return backup_reply_of(canceled.encode());
}

void backup_agent_state::run(agent_session& session, error_or<policies::cluster::volume_job> request) {
  if (!request) return session.job_rejected(request.error().message());
  for (std::size_t number = 0; number < backup_journals_max && !session.journal; ++number)
    if (!is_journal_in_use(number) && !backup_journal_exists(config.home, number)) session.journal = number;
  if (!session.journal)
    return session.job_rejected("earlier jobs could not be cleaned up; see 'troupe inspect problems'");
  auto channel = std::make_shared<backup_channel>(backup_agent_actor(self), ++last_job_number);
  const backup_job_setup setup{session.arguments.scope.ns, *session.journal, unfinished_hooks};
  auto job = spawn_backup_job(*self, config, channel, std::move(*request), setup);
  self->monitor(job);
  session.job_started(std::move(job), std::move(channel), last_job_number);
}

/// A journal without a job is from an earlier process, or from a cleanup that failed.
void backup_agent_state::queue_cleanups() {
  for (std::size_t number = 0; number < backup_journals_max; ++number) {
    if (is_journal_in_use(number) || !backup_journal_exists(config.home, number)) continue;
    policies::cluster::session_arguments arguments;
    arguments.scope = {policies::cluster::job_class::cleanup, namespace_of_backup_journal(config.home, number)};
    sessions.emplace_back(self->core(), std::move(arguments), nullptr).journal = number;
  }
}

void backup_agent_state::update_admissions() {
  sessions.remove_if([](const agent_session& each) { return each.is_closed() && !each.job(); });
  std::vector<agent_session*> queued;
  std::vector<policies::cluster::queued_job> queue;
  for (auto& each : sessions) {
    queued.push_back(&each);
    queue.push_back(each.queue_entry());
  }
  const auto admission =
      admit_jobs(queue, policies::cluster::regular_slots_of_node(config.node->env->memory()->limit()));
  for (const auto position : admission.start) {
    queued[position]->admit();
    if (queue[position].scope.kind == policies::cluster::job_class::cleanup)
      run(*queued[position], policies::cluster::volume_job{policies::cluster::volume_job_kind::cleanup});
  }
  for (const auto position : admission.yield) {
    spdlog::info("volume_backup: job_yields pvc={}", queue[position].scope.label());
    queued[position]->revoke(policies::cluster::session_revocation::yielded);
  }
  // A session that yields between two jobs frees its slot at once.
  if (!admission.yield.empty())
    admission_timer.restart({});
  else if (admission.recheck_after)
    admission_timer.restart(*admission.recheck_after);
}

void backup_agent_state::close_silent_sessions() {
  for (auto& each : sessions)
    if (each.caller && self->clock().now() - each.last_call >= backup_session_silence_max) each.close();
  update_admissions();
  if (!sessions.empty()) silence_timer.start(backup_session_silence_max);
}

void backup_agent_state::actor_exited(const caf::actor_addr& address) {
  std::erase_if(unfinished_hooks, [&](const auto& each) { return each.second.address() == address; });
  for (auto& each : sessions) {
    if (each.caller && each.caller->address() == address) each.close();
    if (!each.job() || each.job().address() != address) continue;
    each.job_exited();
    if (each.arguments.scope.kind == policies::cluster::job_class::cleanup) each.close();
  }
  update_admissions();
}

backup_reply backup_agent_state::call(const std::string& operation, const std::string& document,
                                      const std::string& data) {
  if (operation == "backup/cancel") return cancel_scheduled_sessions();
  const auto arguments = policies::cluster::session_arguments::decode(document);
  if (arguments.session.empty()) return make_error(errc::invalid_argument, "the request names no session");
  if (operation == "backup/open") return open(arguments);
  auto* const session = find_open(arguments.session);
  if (!session) return backup_session_interrupted();
  session->last_call = self->clock().now();
  if (operation == "backup/close") {
    session->close();
    update_admissions();
    return backup_reply_of("{}");
  }
  if (session->is_revoked()) return backup_reply_of(session->grant().encode());
  if (session->is_waiting()) return backup_session_interrupted();
  if (operation == "backup/next") return session->next();
  if (operation == "backup/read") return session->read(arguments.offset.value_or(0));
  if (operation == "backup/respond") return session->respond(arguments.response_status, data);
  if (operation != "backup/run" || session->job())
    return make_error(errc::invalid_argument, "unexpected request " + operation);
  run(*session, policies::cluster::volume_job::decode(document));
  return backup_reply_of("{}");
}

backup_agent_actor::behavior_type backup_agent(backup_agent_state::self_pointer self, volume_agent_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  self->set_down_handler([&s](caf::down_msg& down) { s.actor_exited(down.source); });
  tell_state(self, [&s] {
    const auto jobs = std::ranges::count_if(s.sessions, [](const auto& each) { return bool(each.job()); });
    return api::json::object{
        {"session", !s.sessions.empty()}, {"job", jobs > 0}, {"sessions", s.sessions.size()}, {"jobs", jobs}};
  });
  s.queue_cleanups();
  s.update_admissions();
  return {
      [&s](call_atom, const std::string& operation, const std::string& document,
           const std::string& data) -> backup_reply {
        if (operation != "backup/measure") return s.call(operation, document, data);
        const auto sizer = spawn_blocking(*s.self, *s.config.node->env, volume_sizer, s.config.home);
        return s.self->delegate(sizer, call_atom::value, operation, document, data);
      },
      [&s](job_progress_atom, std::uint64_t number, const std::string& progress) {
        if (auto* session = s.find_by_job(number)) session->job_progressed(progress);
      },
      [&s](http_atom, std::uint64_t number, const shared<repository_request>& request) {
        if (auto* session = s.find_by_job(number)) session->job_requested(request);
      },
      [&s](job_outcome_atom, std::uint64_t number, const shared<policies::cluster::volume_job_outcome>& outcome) {
        if (auto* session = s.find_by_job(number)) session->job_finished(*outcome);
      },
      [&s](hook_queued_atom, const std::string& container, const backup_hook_actor& hook) {
        s.unfinished_hooks[container] = hook;
        s.self->monitor(hook);
      },
  };
}

} // namespace

volume_agent_actor spawn_backup_agent(caf::local_actor& parent, const volume_agent_config& config) {
  return parent.spawn(backup_agent, config);
}

bool has_interrupted_backup(const std::string& home) {
  for (std::size_t number = 0; number < backup_journals_max; ++number)
    if (backup_journal_exists(home, number)) return true;
  return false;
}

} // namespace troupe::actors::kubelet
