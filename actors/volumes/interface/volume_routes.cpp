#include "actors/volumes/interface/volume_routes.hpp"
#include "actors/apiserver/interface/extension.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/backup/interface/schedule_client.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/node/volume_agent.hpp"
#include "actors/volumes/operations.hpp"
#include "actors/volumes/volume_catalog.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// Other operations cannot use the places that are reserved for restores.
constexpr std::size_t operations_max = 16, reserved_restores = 4;
/// A node that hangs must not delay the response. It still gets the request.
constexpr std::chrono::seconds cancel_request_timeout{3};

template <class Result, class Request> using command_function = task<Result> (*)(volume_operation&, Request);

template <class Result, class Request>
task<> run_volume_command(command_function<Result, Request> command, api::json::object document,
                          volume_operation& operation) {
  Request request;
  policies::cluster::decode(document, request);
  const auto result = co_await command(operation, std::move(request));
  operation.status->set_response(policies::cluster::encode_result(result));
}

template <class Result, class Request>
operation_body command_body(command_function<Result, Request> command, const api::json::object& document) {
  return std::bind_front(run_volume_command<Result, Request>, command, document);
}

/// Returns null for an unknown verb.
operation_body body_of_verb(std::string_view verb, const api::json::object& document) {
  if (verb == "volumes/list") return command_body(list_volumes, document);
  if (verb == "volumes/check") return command_body(check_volumes, document);
  if (verb == "volumes/backup") return command_body(back_up_volumes, document);
  if (verb == "volumes/restore") return command_body(restore_volumes, document);
  if (verb == "volumes/move") return command_body(move_volumes, document);
  if (verb == "backups/create") return command_body(create_backups, document);
  if (verb == "backups/list") return command_body(list_backups, document);
  if (verb == "backups/status") return command_body(report_protection, document);
  if (verb == "backups/verify") return command_body(verify_backups, document);
  if (verb == "backups/init") return command_body(accept_destinations, document);
  if (verb == "backups/retire") return command_body(retire_lineage, document);
  return nullptr;
}

void respond_with_document(const net::http::responder& responder, const api::json::object& document) {
  responder.respond(200, apiserver::answer_headers("application/json"), api::json::serialize(document));
}

task<> cancel_jobs_on_node(const volume_operation& context, std::string node, policies::cluster::canceled_jobs& jobs) {
  const directory::client providers(*context.core, context.host_directory, cancel_request_timeout);
  const auto agent = co_await providers.current(roles::volume_agent_of(node));
  if (!agent) co_return;
  const kubelet::volume_agent_client client(*context.core, agent, cancel_request_timeout);
  const auto reply = co_await client.call("backup/cancel", "{}", "").or_error();
  // A hollow node and an older release reject the request.
  if (reply) jobs.progress.merge(policies::cluster::canceled_jobs::decode(std::get<0>(*reply)).progress);
}

/// Every API server runs a schedule. The nodes cancel the jobs of the others, which would otherwise take over.
task<> cancel_scheduled_jobs(const volume_operation& context, policies::cluster::canceled_jobs& jobs) {
  const directory::client providers(*context.core, context.host_directory, cancel_request_timeout);
  const auto schedule = co_await providers.current(roles::backup_schedule);
  if (schedule) {
    const schedule_client client(*context.core, schedule, cancel_request_timeout);
    const auto canceled = co_await client.cancel_volume_jobs();
    jobs = policies::cluster::canceled_jobs::decode(canceled);
  }
  const auto server = co_await providers.find(roles::api_server);
  const apiserver::client api(*context.core, server, cancel_request_timeout, apiserver::admin());
  const auto nodes = co_await list_table(api, nodes_path, "");
  std::vector<task<>> requests;
  for (const auto& each : nodes)
    requests.push_back(cancel_jobs_on_node(context, std::string(each->name()), jobs));
  co_await when_all(std::move(requests));
}

task<> finish_cancel_request(volume_operation context, api::json::array items, net::http::responder responder) {
  policies::cluster::canceled_jobs jobs;
  try {
    co_await cancel_scheduled_jobs(context, jobs);
  } catch (const std::runtime_error& error) {
    spdlog::warn("volume_backup: cancellation_incomplete error={:?}", std::string_view(error.what()));
  }
  for (const auto& [label, progress] : jobs.progress)
    items.push_back(api::json::object{{"id", "scheduled/" + label}, {"progress", progress}});
  respond_with_document(responder, {{"items", std::move(items)}});
}

} // namespace

api::json::array volume_routes::cancel_operations() {
  api::json::array canceled;
  for (const auto& [id, operation] : operations_) {
    if (operation->done()) continue;
    canceled.push_back(api::json::object{{"id", id}, {"progress", operation->status().progress.value_or("")}});
    operation->cancel();
  }
  return canceled;
}

bool volume_routes::serves(std::string_view path) {
  return path.starts_with("/troupe/v1/volumes/") || path.starts_with("/troupe/v1/backups/");
}

api::result<api::json::object> volume_routes::respond(caf::local_actor& self, const volume_operation& context,
                                                      const net::http::request& request) {
  const auto verb = std::string_view(request.path).substr(apiserver::extension_prefix.size());
  const auto path = verb.substr(verb.find('/') + 1);
  for (const auto& [id, operation] : operations_)
    if (request.method == "GET" && path == "operations/" + id) return operation->status().encode();
  const auto arguments = api::parse_or_null(request.body);
  const auto body = body_of_verb(verb, api::object_or_empty(arguments, {}));
  if (!body) return api::failure(api::unknown_resource());
  if (request.method != "POST") return api::failure(apiserver::wrong_method());
  if (!arguments.is_object()) return api::failure(api::bad_request("the request must be a JSON object"));
  const auto has_ended = [](const auto& each) { return each.second->done(); };
  const auto running = operations_.size() - static_cast<std::size_t>(std::ranges::count_if(operations_, has_ended));
  if (running >= operations_max + (verb == "volumes/restore" ? reserved_restores : 0))
    return api::failure(api::too_many_requests("too many volume operations are running; wait for them to end", 10));
  if (operations_.size() >= operations_max + reserved_restores)
    operations_.erase(std::ranges::find_if(operations_, has_ended));
  auto started = context;
  started.has_one_claim = !api::string_at(arguments, {"name"}).empty();
  const auto id = fmt::format("{:016x}", context.env->random()());
  operations_.emplace_back(id, std::make_unique<running_operation>(self, started, body));
  operations_.back().second->start();
  return api::json::object{{"id", id}};
}

void volume_routes::serve(caf::local_actor& self, const volume_operation& context,
                          const apiserver::http_exchange& exchange) {
  const auto& path = exchange.request.path;
  if (exchange.request.method == "POST" && (path == "/troupe/v1/volumes/cancel" || path == "/troupe/v1/backups/cancel"))
    return start_task(finish_cancel_request(context, cancel_operations(), exchange.responder));
  const auto response = respond(self, context, exchange.request);
  if (!response) return apiserver::respond_status(exchange.responder, response.error());
  respond_with_document(exchange.responder, *response);
}

} // namespace troupe::actors::backup
