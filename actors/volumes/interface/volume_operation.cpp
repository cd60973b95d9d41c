#include "actors/volumes/interface/volume_operation.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "policies/api/untrusted_json.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

constexpr std::chrono::minutes operation_request_timeout{1};

struct operation_state {
  static inline const char* name = "volume_operation";
  ~operation_state() {
    if (!context.status) return;
    if (!has_ended) context.status->set("error", "the operation was interrupted");
    context.status->set("done", true);
  }

  volume_operation context;
  bool has_ended = false;
};

task<> run_operation(stateful<operation_state, task_actor::base>* self, operation_body body,
                     api::json::object request) {
  auto& context = self->state.context;
  try {
    const directory::client providers(*context.core, context.host_directory, operation_request_timeout);
    context.server = co_await providers.find(roles::api_server);
    auto result = co_await body(context, std::move(request));
    context.status->set("result", std::move(result));
  } catch (const std::runtime_error& error) {
    context.status->set("error", error.what());
  }
  self->state.has_ended = true;
  context.status->set("done", true);
  self->quit();
}

task_actor::behavior_type operation_actor(stateful<operation_state, task_actor::base>* self, volume_operation context,
                                          operation_body body, const api::json::object& request) {
  context.core = &self->core();
  self->state.context = std::move(context);
  tell_state(self, [self] { return self->state.context.status->get(); });
  self->defer("run", [=] { start_task(run_operation(self, body, request)); });
  return no_messages();
}

} // namespace

void operation_status::set(std::string_view field, api::json::value value) {
  auto next = fields_.get();
  next[field] = std::move(value);
  fields_.set(std::move(next));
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

task<agent_reply> volume_operation::call(std::string node, std::string operation, api::json::object arguments,
                                         std::string data) const {
  const directory::client providers(*core, host_directory, operation_request_timeout);
  const auto agent = co_await providers.current(roles::volume_agent_of(node));
  if (!agent) throw command_error(fmt::format("node {} is not connected", node));
  const kubelet::volume_agent_client client(*core, agent, operation_request_timeout);
  auto text = api::json::serialize(arguments);
  auto reply = co_await client.call(operation, std::move(text), std::move(data)).or_error();
  if (!reply && reply.error() == caf::sec::unexpected_message)
    throw command_error(fmt::format("node {} runs a release without this feature; upgrade it first", node));
  if (!reply && reply.error() == caf::sec::request_timeout)
    throw command_error(fmt::format("node {} stopped responding", node));
  if (!reply) throw command_error(fmt::format("node {}: {}", node, user_text(reply.error())));
  auto fields = api::parse_untrusted(std::get<0>(*reply)).value_or(api::json::object());
  co_return agent_reply{std::move(fields), std::move(std::get<1>(*reply))};
}

task<> operation_report::attempt(std::string subject, task<> step) {
  try {
    co_await step;
  } catch (const std::runtime_error& error) {
    const api::json::value message(subject.empty() ? error.what() : subject + ": " + error.what());
    if (std::find(errors.begin(), errors.end(), message) == errors.end()) errors.push_back(message);
  }
}

running_operation::running_operation(caf::local_actor& parent, volume_operation context, operation_body body,
                                     api::json::object request) {
  context.status = status_;
  actor_ = any_actor(spawn_blocking(parent, *context.env, operation_actor, context, body, std::move(request))).handle();
}

void running_operation::cancel() const {
  status_->canceled = true;
  actors::notify(actor_, caf::exit_msg{{}, caf::exit_reason::user_shutdown});
}

} // namespace troupe::actors::backup
