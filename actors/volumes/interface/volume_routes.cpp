#include "actors/volumes/interface/volume_routes.hpp"
#include "actors/apiserver/interface/extension.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/volumes/operations.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

constexpr std::size_t operations_max = 16;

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

} // namespace

bool volume_routes::serves(std::string_view path) {
  return path.starts_with("/troupe/v1/volumes/") || path.starts_with("/troupe/v1/backups/");
}

api::result<api::json::object> volume_routes::respond(caf::local_actor& self, const volume_operation& context,
                                                      const net::http::request& request) {
  const auto verb = std::string_view(request.path).substr(apiserver::extension_prefix.size());
  const auto path = verb.substr(verb.find('/') + 1);
  for (const auto& [id, operation] : operations_)
    if (request.method == "GET" && path == "operations/" + id) return operation->status().encode();
  if (path == "cancel" && request.method == "POST") {
    api::json::array canceled;
    for (const auto& [id, operation] : operations_) {
      if (operation->done()) continue;
      canceled.push_back(api::json::object{{"id", id}, {"progress", operation->status().progress.value_or("")}});
      operation->cancel();
    }
    return api::json::object{{"items", std::move(canceled)}};
  }
  const auto arguments = api::parse_or_null(request.body);
  const auto body = body_of_verb(verb, api::object_or_empty(arguments, {}));
  if (!body) return api::failure(api::unknown_resource());
  if (request.method != "POST") return api::failure(apiserver::wrong_method());
  if (!arguments.is_object()) return api::failure(api::bad_request("the request must be a JSON object"));
  if (operations_.size() >= operations_max) {
    const auto ended = std::ranges::find_if(operations_, [](const auto& each) { return each.second->done(); });
    if (ended == operations_.end())
      return api::failure(api::too_many_requests("too many volume operations are running; wait for them to end", 10));
    operations_.erase(ended);
  }
  const auto id = fmt::format("{:016x}", context.env->random()());
  operations_.emplace_back(id, std::make_unique<running_operation>(self, context, body));
  operations_.back().second->start();
  return api::json::object{{"id", id}};
}

void volume_routes::serve(caf::local_actor& self, const volume_operation& context,
                          const apiserver::http_exchange& exchange) {
  const auto response = respond(self, context, exchange.request);
  if (!response) return apiserver::respond_status(exchange.responder, response.error());
  exchange.responder.respond(200, apiserver::answer_headers("application/json"), api::json::serialize(*response));
}

} // namespace troupe::actors::backup
