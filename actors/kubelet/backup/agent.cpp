#include "actors/kubelet/backup/agent.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/backup/job.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/text/encoding.hpp"
#include <deque>
#include <filesystem>

namespace troupe::actors::kubelet {

namespace {

using backup_reply = caf::result<std::string, std::string>;
using backup_promise = response_promise<std::string, std::string>;
using backup_agent_actor = volume_agent_actor::extend_with<backup_job_listener>;

/// This is half of the caller's timeout.
constexpr std::chrono::seconds backup_request_wait_max{30};
constexpr std::chrono::minutes backup_session_silence_max{10};
/// A copy reports its progress a hundred times per second, and each report would cross the link.
constexpr std::chrono::milliseconds backup_progress_delay{200};
constexpr const char* backup_session_interrupted = "the operation was interrupted; try again";

backup_reply backup_reply_of(std::string document) { return {std::move(document), std::string()}; }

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

struct buffered_restic_response {
  std::string body;
  memory_account memory{backup_memory_owner};
};

/// What the session's caller can learn of its last job.
struct backup_job_view {
  std::string progress{};
  std::optional<std::string> reported_progress{};
  policies::cluster::volume_job_outcome outcome{};
  std::deque<shared<repository_request>> requests{};
  shared<repository_request> current{}; ///< The request that the caller is carrying out
  std::shared_ptr<buffered_restic_response> response{};
};

struct waiting_backup_session {
  std::string id;
  caf::strong_actor_ptr caller;
  backup_promise promise;
};

struct backup_agent_state {
  static inline const char* name = "volume_backup_agent";
  using self_pointer = stateful<backup_agent_state, backup_agent_actor::base>*;
  explicit backup_agent_state(self_pointer actor) : self(actor) {}
  /// The callers of a kubelet that restarts must not wait for their timeout.
  ~backup_agent_state() {
    end_session();
    reject_waiting_sessions();
  }

  backup_reply call(const std::string& operation, const std::string& document, const std::string& data);

  [[nodiscard]] bool is_busy() const { return job || !session.empty(); }
  backup_reply open(const policies::cluster::session_arguments& arguments);
  void begin_session(const std::string& id, caf::strong_actor_ptr sender);
  void admit_next_session();
  void reject_waiting_sessions();
  void close_if_silent();
  void end_session();
  void close();

  void run(error_or<policies::cluster::volume_job> request);
  void cancel_job() const;
  void forget_job();
  void job_exited();
  backup_reply next();
  /// Call this after each change of the job.
  void notify_caller();
  void send_status();
  [[nodiscard]] backup_reply read(std::size_t offset) const;
  backup_reply respond(std::optional<int> status, const std::string& data);

  self_pointer self;
  volume_agent_config config;

  std::string session;
  caf::strong_actor_ptr caller;
  bool was_called = false; ///< Since `silence_timer` started
  actor_timer silence_timer{self->core(), "close_if_silent", [this] { close_if_silent(); }};
  std::deque<waiting_backup_session> waiting; ///< In the order of their turns
  actor_timer waiting_timer{self->core(), "reject_waiting_sessions", [this] { reject_waiting_sessions(); }};

  backup_job_actor job;
  std::uint64_t job_number = 0; ///< Of the job in `view`
  std::shared_ptr<backup_channel> channel;
  backup_job_view view;
  std::optional<backup_promise> status_request;
  actor_timer progress_timer{self->core(), "send_progress", [this] { send_status(); }};
  actor_timer heartbeat_timer{self->core(), "send_heartbeat", [this] { send_status(); }};
};

backup_reply backup_agent_state::open(const policies::cluster::session_arguments& arguments) {
  constexpr std::size_t waiting_max = 64;
  const policies::cluster::session_grant grant{.is_busy = is_busy()};
  if (!grant.is_busy) {
    begin_session(arguments.session, self->current_sender());
  } else if (arguments.waits && waiting.size() < waiting_max) {
    waiting.push_back({arguments.session, self->current_sender(), self->make_promise<std::string, std::string>()});
    waiting_timer.start(backup_request_wait_max);
    return waiting.back().promise;
  }
  return backup_reply_of(grant.encode());
}

void backup_agent_state::begin_session(const std::string& id, caf::strong_actor_ptr sender) {
  invariant(!is_busy(), "a node has one backup session at a time");
  session = id;
  caller = std::move(sender);
  // This also ends the session at once if the caller has exited while it waited.
  if (caller) self->monitor(caller);
  was_called = false;
  silence_timer.restart(backup_session_silence_max);
}

void backup_agent_state::admit_next_session() {
  if (is_busy() || waiting.empty()) return;
  const auto first = std::move(waiting.front());
  waiting.pop_front();
  begin_session(first.id, first.caller);
  first.promise.deliver(policies::cluster::session_grant().encode(), std::string());
}

void backup_agent_state::reject_waiting_sessions() {
  for (const auto& each : std::exchange(waiting, {}))
    each.promise.deliver(policies::cluster::session_grant{.is_busy = true}.encode(), std::string());
}

void backup_agent_state::close_if_silent() {
  if (std::exchange(was_called, false))
    silence_timer.start(backup_session_silence_max);
  else
    close();
}

void backup_agent_state::end_session() {
  cancel_job();
  forget_job();
  if (const auto pending = std::exchange(status_request, std::nullopt))
    pending->deliver(make_error(errc::not_found, backup_session_interrupted));
  session.clear();
  silence_timer.cancel();
  caller = nullptr;
}

void backup_agent_state::close() {
  end_session();
  admit_next_session();
}

void backup_agent_state::run(error_or<policies::cluster::volume_job> request) {
  forget_job();
  if (!request) {
    view.outcome.error = request.error().message();
    return;
  }
  channel = std::make_shared<backup_channel>(backup_agent_actor(self), job_number);
  job = spawn_backup_job(*self, config, channel, std::move(*request));
  self->monitor(job);
}

void backup_agent_state::cancel_job() const {
  if (!job) return;
  channel->canceled = true;
  actors::notify(job, cancel_atom::value);
}

void backup_agent_state::forget_job() {
  ++job_number;
  view = {};
}

void backup_agent_state::job_exited() {
  job = nullptr;
  notify_caller();
  admit_next_session();
}

backup_reply backup_agent_state::next() {
  send_status(); // An earlier request must not stay without a response.
  const auto promise = status_request.emplace(self->make_promise<std::string, std::string>());
  heartbeat_timer.start(backup_request_wait_max);
  notify_caller();
  return promise;
}

void backup_agent_state::notify_caller() {
  if (!status_request) return;
  if (!job || !view.requests.empty())
    send_status();
  else if (view.progress != view.reported_progress)
    progress_timer.start(backup_progress_delay);
}

void backup_agent_state::send_status() {
  const auto pending = std::exchange(status_request, std::nullopt);
  if (!pending) return;
  policies::cluster::volume_job_status status{view.progress};
  view.reported_progress = view.progress;
  if (!job) {
    status.outcome = view.outcome;
  } else if (!view.requests.empty()) {
    view.current = view.requests.front();
    view.requests.pop_front();
    const auto& request = view.current->request;
    status.request = policies::cluster::restic_request{.method = request.method,
                                                       .path = request.path,
                                                       .range = std::string(request.fields.find("range")),
                                                       .body_bytes = request.body.size()};
  }
  pending->deliver(status.encode(), std::string());
}

backup_reply backup_agent_state::read(std::size_t offset) const {
  const auto body = view.current ? std::string_view(view.current->request.body) : std::string_view();
  return {std::string(), std::string(body.substr(std::min(offset, body.size()), volume_chunk_bytes))};
}

backup_reply backup_agent_state::respond(std::optional<int> status, const std::string& data) {
  if (!view.current) return backup_reply_of("{}");
  auto& response = view.response;
  if (!response) response = std::make_shared<buffered_restic_response>();
  if (response->body.size() + data.size() > repository_file_bytes_max) {
    close();
    return make_error(errc::invalid_argument, "the control plane sent a file that is too large");
  }
  response->body += data;
  response->memory.set(response->body.capacity(), 1);
  if (!status) return backup_reply_of("{}");
  const net::http::headers fields{{"Content-Type", "application/vnd.x.restic.rest.v2"}};
  // This pointer keeps the account alive until the server releases the body.
  const std::shared_ptr<const std::string> body(response, &response->body);
  response.reset();
  std::exchange(view.current, {})->responder.respond(*status, fields, body);
  return backup_reply_of("{}");
}

backup_reply backup_agent_state::call(const std::string& operation, const std::string& document,
                                      const std::string& data) {
  const auto arguments = policies::cluster::session_arguments::decode(document);
  if (arguments.session.empty()) return make_error(errc::invalid_argument, "the request names no session");
  if (operation == "backup/open") return open(arguments);
  if (arguments.session != session) return make_error(errc::not_found, backup_session_interrupted);
  was_called = true;
  if (operation == "backup/next") return next();
  if (operation == "backup/read") return read(arguments.offset.value_or(0));
  if (operation == "backup/respond") return respond(arguments.response_status, data);
  if (operation == "backup/run" && !job)
    run(policies::cluster::volume_job::decode(document));
  else if (operation == "backup/close")
    close();
  else
    return make_error(errc::invalid_argument, "unexpected request " + operation);
  return backup_reply_of("{}");
}

backup_agent_actor::behavior_type backup_agent(backup_agent_state::self_pointer self, volume_agent_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  self->set_down_handler([&s](caf::down_msg& down) {
    if (s.job && down.source == s.job.address()) s.job_exited();
    if (s.caller && down.source == s.caller->address()) s.close();
  });
  tell_state(self, [&s] { return api::json::object{{"session", !s.session.empty()}, {"job", bool(s.job)}}; });
  if (has_interrupted_backup(s.config.home))
    s.run(policies::cluster::volume_job{policies::cluster::volume_job_kind::cleanup});
  return {
      [&s](call_atom, const std::string& operation, const std::string& document,
           const std::string& data) -> backup_reply {
        if (operation != "backup/measure") return s.call(operation, document, data);
        const auto sizer = spawn_blocking(*s.self, *s.config.node->env, volume_sizer, s.config.home);
        return s.self->delegate(sizer, call_atom::value, operation, document, data);
      },
      [&s](job_progress_atom, std::uint64_t number, const std::string& progress) {
        if (number != s.job_number) return;
        s.view.progress = progress;
        s.notify_caller();
      },
      [&s](http_atom, std::uint64_t number, const shared<repository_request>& request) {
        if (number != s.job_number) return;
        std::erase_if(s.view.requests, [](const auto& each) { return each->responder.closed(); });
        s.view.requests.push_back(request);
        s.notify_caller();
      },
      [&s](job_outcome_atom, std::uint64_t number, const shared<policies::cluster::volume_job_outcome>& outcome) {
        if (number == s.job_number) s.view.outcome = *outcome;
      },
  };
}

} // namespace

volume_agent_actor spawn_backup_agent(caf::local_actor& parent, const volume_agent_config& config) {
  return parent.spawn(backup_agent, config);
}

bool has_interrupted_backup(const std::string& home) {
  return runtime::files::exists(home + "/" + backup_journal_name);
}

} // namespace troupe::actors::kubelet
