#include "actors/volumes/interface/volume_operation.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

constexpr std::chrono::minutes operation_request_timeout{1};

/// Each step of an operation has its own timeout.
constexpr std::chrono::years operation_response_timeout{1};
constexpr const char* operation_interrupted = "the operation was interrupted";

struct operation_state {
  static inline const char* name = "volume_operation";
  /// This also runs if the actor is canceled or throws.
  ~operation_state() {
    if (context.status) context.status->finish(failure(operation_interrupted));
    ended.deliver();
  }

  volume_operation context;
  response_promise<void> ended;
  bool is_canceling = false; ///< The `on_cancel` task has replaced the operation's own.
};
using operation_self = stateful<operation_state, operation_actor::base>;

task<> run_operation(operation_self* self, operation_body body) {
  auto& context = self->state.context;
  try {
    const directory::client providers(*context.core, context.host_directory, operation_request_timeout);
    context.server = co_await providers.find(roles::api_server);
    auto work = body(context);
    work.cancel_if([self] { return self->state.is_canceling; });
    co_await work;
    context.status->finish({});
  } catch (const task_cancelled&) {
    co_return;
  } catch (const std::runtime_error& error) {
    context.status->finish(failure(error.what()));
  }
  self->quit();
}

task<> cancel_operation(operation_self* self) {
  if (std::exchange(self->state.is_canceling, true)) co_return;
  try {
    if (const auto& on_cancel = self->state.context.on_cancel) co_await on_cancel();
  } catch (const std::runtime_error& error) {
    spdlog::warn("volume_operation: cancellation_failed error={:?}", std::string_view(error.what()));
  }
  self->quit();
}

operation_actor::behavior_type operation_behavior(operation_self* self, volume_operation context,
                                                  const operation_body& body) {
  context.core = &self->core();
  self->state.context = std::move(context);
  tell_state(self, [self] { return self->state.context.status->get().encode(); });
  return {[self, body](run_atom) -> caf::result<void> {
            const auto promise = self->state.ended = self->make_promise<void>();
            start_task(run_operation(self, body));
            return promise;
          },
          [self](cancel_atom) { start_task(cancel_operation(self)); }};
}

} // namespace

api::json::object operation_snapshot::encode() const {
  api::json::object document;
  if (progress) document["progress"] = *progress;
  if (!outcome) return document;
  if (!*outcome)
    document["error"] = outcome->error().message();
  else if (response)
    document["result"] = *response;
  document["done"] = true;
  return document;
}

void operation_status::set_progress(std::string text) {
  auto next = get();
  next.progress = std::move(text);
  snapshot_.set(std::move(next));
}

void operation_status::set_response(api::json::object response) {
  auto next = get();
  next.response = std::move(response);
  snapshot_.set(std::move(next));
}

void operation_status::finish(error_or<> outcome) {
  auto next = get();
  if (next.outcome) return;
  next.outcome = std::move(outcome);
  snapshot_.set(std::move(next));
}

apiserver::client volume_operation::api_client() const {
  return {*core, server, operation_request_timeout, apiserver::admin()};
}

task<api::object_ptr> volume_operation::find(apiserver::resource_path type, std::string ns, std::string name) const {
  const auto reply = co_await api_client().resource(type).get(ns, name);
  if (reply->code == 404) co_return nullptr;
  if (!reply->ok()) throw command_error(fmt::format("get {}/{}: {}", type.resource, name, reply->message()));
  co_return reply->object;
}

task<api::object_ptr> volume_operation::create(apiserver::resource_path type, api::json::object object) const {
  const auto reply = co_await api_client().resource(type).create(std::move(object));
  if (!reply->ok()) throw command_error(fmt::format("create {}: {}", type.resource, reply->message()));
  co_return reply->object;
}

task<agent_reply> volume_operation::call(std::string node, std::string operation, std::string arguments,
                                         std::string data) const {
  const directory::client providers(*core, host_directory, operation_request_timeout);
  const auto agent = co_await providers.current(roles::volume_agent_of(node));
  if (!agent) throw command_error(fmt::format("node {} is not connected", node));
  const kubelet::volume_agent_client client(*core, agent, operation_request_timeout);
  auto reply = co_await client.call(operation, std::move(arguments), std::move(data)).or_error();
  if (!reply && reply.error() == caf::sec::unexpected_message)
    throw command_error(fmt::format("node {} runs a release without this feature; upgrade it first", node));
  if (!reply && reply.error() == caf::sec::request_timeout)
    throw command_error(fmt::format("node {} stopped responding", node));
  if (!reply) throw command_error(fmt::format("node {}: {}", node, user_text(reply.error())));
  co_return agent_reply{std::move(std::get<0>(*reply)), std::move(std::get<1>(*reply))};
}

std::size_t concurrent_jobs_max(const environment& env) {
  constexpr auto each_bytes = object_store::object_bytes_max;
  return env.memory()->share(8, 2 * each_bytes, 8 * each_bytes) / each_bytes;
}

running_operation::running_operation(caf::local_actor& parent, volume_operation context, operation_body body) {
  context.status = status_;
  context.on_cancel = nullptr;
  actor_ = spawn_blocking(parent, *context.env, operation_behavior, context, std::move(body));
}

void running_operation::start() const { actors::notify(actor_, run_atom::value); }

task<error_or<>> running_operation::run(actor_core& owner) const {
  const auto ended = co_await send_request(owner, actor_, operation_response_timeout, run_atom::value).or_error();
  if (!ended) co_return failure(operation_interrupted);
  co_return status().outcome.value();
}

void running_operation::cancel() const {
  status_->canceled = true;
  actors::notify(actor_, cancel_atom::value);
}

running_operation::~running_operation() {
  status_->canceled = true;
  actors::notify(any_actor(actor_).handle(), caf::exit_msg{{}, caf::exit_reason::user_shutdown});
}

} // namespace troupe::actors::backup
