#include "actors/kubelet/backup/agent.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/kubelet/backup/job.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/kubelet/volumes/volume_space.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/text/encoding.hpp"
#include <filesystem>

namespace troupe::actors::kubelet {

namespace {

using backup_reply = caf::result<std::string, std::string>;

backup_reply backup_reply_of(const api::json::object& fields) { return {api::json::serialize(fields), std::string()}; }

struct volume_sizer_state {
  static inline const char* name = "volume_sizer";
};

api::json::value reported_volume_size(const std::string& path, std::chrono::steady_clock::time_point deadline) {
  if (!std::filesystem::exists(path)) return -1;
  const auto size = measure_volume(path, [deadline] { return std::chrono::steady_clock::now() < deadline; });
  if (!size.error.empty()) throw std::runtime_error(size.error);
  return size.complete ? api::json::value(size.bytes) : api::json::value();
}

volume_agent_actor::behavior_type volume_sizer(stateful<volume_sizer_state, volume_agent_actor::base>* self,
                                               const std::string& home) {
  return {[=](call_atom, const std::string&, const std::string& arguments, const std::string&) -> backup_reply {
    self->quit();
    const auto request = api::parse_or_null(arguments);
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(api::int_at(request, {"seconds"}));
    api::json::object sizes;
    for (const auto& handle : api::strings_at(request, {"handles"})) {
      try {
        sizes[handle] = reported_volume_size(volume_path(home, handle), deadline);
      } catch (const std::runtime_error& error) {
        sizes[handle] = text::valid_utf8(error.what());
      }
    }
    return backup_reply_of(sizes);
  }};
}

struct buffered_restic_response {
  std::string body;
  memory_account memory{backup_memory_owner};
};

struct backup_agent_state {
  static inline const char* name = "volume_backup_agent";
  using self_pointer = stateful<backup_agent_state, volume_agent_actor::base>*;
  explicit backup_agent_state(self_pointer actor) : self(actor) {}
  ~backup_agent_state() { cancel_job(); }

  backup_reply call(const std::string& operation, const api::json::object& arguments, const std::string& data);
  backup_reply open(const std::string& id);
  void run(const api::json::object& request);
  backup_reply respond(const api::json::object& arguments, const std::string& data);
  void cancel_job() const;
  void close();
  api::json::object take_status();
  task<> next(response_promise<std::string, std::string> promise, std::string id);
  task<> close_when_silent(std::string id);

  self_pointer self;
  volume_agent_config config;
  std::string session;
  caf::strong_actor_ptr caller;
  bool was_called = false;
  backup_job_actor job;
  std::shared_ptr<backup_channel> channel = std::make_shared<backup_channel>();
  repository_request current;
  std::shared_ptr<buffered_restic_response> response;
};

backup_reply backup_agent_state::open(const std::string& id) {
  if (job || !session.empty()) return backup_reply_of({{"busy", true}});
  session = id;
  caller = self->current_sender();
  if (caller) self->monitor(caller);
  start_task(close_when_silent(id));
  return backup_reply_of({});
}

task<> backup_agent_state::close_when_silent(std::string id) {
  constexpr std::chrono::minutes silence_max{10};
  while (session == id) {
    was_called = false;
    co_await wait_for(self->core(), silence_max);
    if (session == id && !was_called) close();
  }
}

void backup_agent_state::cancel_job() const {
  channel->canceled = true;
  actors::notify(job, cancel_atom::value);
}

void backup_agent_state::close() {
  cancel_job();
  channel = std::make_shared<backup_channel>();
  session.clear();
  caller = nullptr;
  std::string().swap(current.request.body); // An assignment would keep the buffer.
  current = {};
  response.reset();
}

void backup_agent_state::run(const api::json::object& request) {
  channel = std::make_shared<backup_channel>();
  job = spawn_backup_job(*self, config, channel, request);
  self->monitor(job);
}

api::json::object backup_agent_state::take_status() {
  const std::lock_guard guard(channel->mutex);
  auto status = channel->status;
  if (!job) {
    status["done"] = true;
  } else if (!channel->requests.empty()) {
    current = std::move(channel->requests.front());
    channel->requests.pop_front();
    status["request"] = api::json::object{{"method", current.request.method},
                                          {"path", current.request.path},
                                          {"range", current.request.fields.find("range")},
                                          {"bytes", current.request.body.size()}};
  }
  return status;
}

task<> backup_agent_state::next(response_promise<std::string, std::string> promise, std::string id) {
  api::json::object status;
  for (std::chrono::milliseconds delay(1); delay.count() < 40 && session == id; ++delay) {
    status = take_status();
    if (status.contains("done") || status.contains("request")) break;
    co_await wait_for(self->core(), delay);
  }
  promise.deliver(api::json::serialize(status), std::string());
}

backup_reply backup_agent_state::respond(const api::json::object& arguments, const std::string& data) {
  if (!current.responder) return backup_reply_of({});
  if (!response) response = std::make_shared<buffered_restic_response>();
  if (response->body.size() + data.size() > repository_file_bytes_max) {
    close();
    return make_error(errc::invalid_argument, "the control plane sent a file that is too large");
  }
  response->body += data;
  response->memory.set(response->body.capacity(), 1);
  if (!arguments.contains("status")) return backup_reply_of({});
  const net::http::headers fields{{"Content-Type", "application/vnd.x.restic.rest.v2"}};
  const auto status = static_cast<int>(api::int_at(arguments, {"status"}));
  // This pointer keeps the account alive until the server releases the body.
  const std::shared_ptr<const std::string> body(response, &response->body);
  response.reset();
  std::exchange(current, {}).responder.respond(status, fields, body);
  return backup_reply_of({});
}

backup_reply backup_agent_state::call(const std::string& operation, const api::json::object& arguments,
                                      const std::string& data) {
  const std::string id(api::string_at(arguments, {"id"}));
  if (operation == "backup/open") return open(id);
  if (id.empty() || id != session) return make_error(errc::not_found, "the operation was interrupted; try again");
  was_called = true;
  if (operation == "backup/next") {
    const auto promise = self->make_promise<std::string, std::string>();
    start_task(next(promise, id));
    return promise;
  }
  if (operation == "backup/read") {
    const auto& body = current.request.body;
    const auto offset = std::min(static_cast<std::size_t>(api::int_at(arguments, {"offset"})), body.size());
    return {std::string(), body.substr(offset, volume_chunk_bytes)};
  }
  if (operation == "backup/respond") return respond(arguments, data);
  if (operation == "backup/run" && !job)
    run(arguments);
  else if (operation == "backup/close")
    close();
  else
    return make_error(errc::invalid_argument, "unexpected request " + operation);
  return backup_reply_of({});
}

volume_agent_actor::behavior_type backup_agent(backup_agent_state::self_pointer self, volume_agent_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  self->set_down_handler([&s](caf::down_msg& down) {
    if (s.job && down.source == s.job.address()) s.job = nullptr;
    if (s.caller && down.source == s.caller->address()) s.close();
  });
  tell_state(self, [&s] { return api::json::object{{"session", !s.session.empty()}, {"job", bool(s.job)}}; });
  if (has_interrupted_backup(s.config.home)) s.run({{"kind", "cleanup"}});
  return {[&s](call_atom, const std::string& operation, const std::string& arguments,
               const std::string& data) -> backup_reply {
    if (operation != "backup/measure") return s.call(operation, api::parse_or_empty(arguments), data);
    const auto sizer = spawn_blocking(*s.self, *s.config.node->env, volume_sizer, s.config.home);
    return s.self->delegate(sizer, call_atom::value, operation, arguments, data);
  }};
}

} // namespace

volume_agent_actor spawn_backup_agent(caf::local_actor& parent, const volume_agent_config& config) {
  return parent.spawn(backup_agent, config);
}

bool has_interrupted_backup(const std::string& home) {
  return runtime::files::exists(home + "/" + backup_journal_name);
}

} // namespace troupe::actors::kubelet
