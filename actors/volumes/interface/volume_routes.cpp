#include "actors/volumes/interface/volume_routes.hpp"
#include "actors/apiserver/interface/extension.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/volumes/operations.hpp"
#include <fmt/format.h>

namespace troupe::actors::backup {

namespace {

constexpr std::size_t operations_max = 16;

operation_body body_of_verb(std::string_view verb) {
  const std::map<std::string_view, operation_body> bodies{
      {"volumes/list", list_volumes},        {"volumes/check", check_volumes},      {"volumes/backup", back_up_volumes},
      {"volumes/restore", restore_volumes},  {"volumes/move", move_volumes},        {"backups/create", create_backups},
      {"backups/list", list_backups},        {"backups/status", report_protection}, {"backups/verify", verify_backups},
      {"backups/init", accept_destinations}, {"backups/retire", retire_lineage},
  };
  const auto found = bodies.find(verb);
  return found == bodies.end() ? nullptr : found->second;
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
    if (request.method == "GET" && path == "operations/" + id) return operation->status();
  if (path == "cancel" && request.method == "POST") {
    api::json::array canceled;
    for (const auto& [id, operation] : operations_) {
      if (operation->done()) continue;
      canceled.push_back(
          api::json::object{{"id", id}, {"progress", api::string_at(operation->status(), {"progress"})}});
      operation->cancel();
    }
    return api::json::object{{"items", std::move(canceled)}};
  }
  const auto body = body_of_verb(verb);
  if (!body) return api::failure(api::unknown_resource());
  if (request.method != "POST") return api::failure(apiserver::wrong_method());
  const auto arguments = api::parse_or_null(request.body);
  if (!arguments.is_object()) return api::failure(api::bad_request("the request must be a JSON object"));
  if (operations_.size() >= operations_max) {
    const auto ended = std::ranges::find_if(operations_, [](const auto& each) { return each.second->done(); });
    if (ended == operations_.end())
      return api::failure(api::too_many_requests("too many volume operations are running; wait for them to end", 10));
    operations_.erase(ended);
  }
  const auto id = fmt::format("{:016x}", context.env->random()());
  operations_.emplace_back(id, std::make_unique<running_operation>(self, context, body, arguments.as_object()));
  return api::json::object{{"id", id}};
}

void volume_routes::serve(caf::local_actor& self, const volume_operation& context,
                          const apiserver::http_exchange& exchange) {
  const auto response = respond(self, context, exchange.request);
  if (!response) return apiserver::respond_status(exchange.responder, response.error());
  exchange.responder.respond(200, apiserver::answer_headers("application/json"), api::json::serialize(*response));
}

} // namespace troupe::actors::backup
