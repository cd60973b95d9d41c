#include "actors/diagnostics/inspector/asked.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/text/base64.hpp"

// Relays the requests of `troupe upgrade`, because the inspectors already connect an API server to every node.
namespace troupe::actors::inspector {

namespace {

struct upgrade_job_state {
  static inline const char* name = "upgrade";
};

/// Handles one request on its own thread, and exits.
caf::behavior upgrade_job(stateful<upgrade_job_state>* self, const std::function<api::json::object()>& job) {
  return {[=](call_atom) {
    auto response = api::json::serialize(job());
    self->quit();
    return response;
  }};
}

} // namespace

tl::expected<asked, api::status> parse_upgrade_request(const inspector_config& config, std::string_view action,
                                                       const net::http::query_parameters& query,
                                                       std::string_view body) {
  const bool changes = action != "status";
  if (changes && net::http::first(query, "node").empty())
    return tl::unexpected(api::bad_request("nodes are upgraded one at a time: select one with ?node="));
  asked out{{{"what", "upgrade"}, {"action", action}}, changes, changes, "Upgrade"};
  // A status request must quickly report a node that does not respond.
  if (changes) out.work_timeout = config.upgrade_timeout;
  for (const auto* key : {"offset", "size", "sha256", "timeout"})
    out.question[key] = net::http::first(query, key);
  if (action == "upload") out.question["data"] = text::encode_base64(body);
  return out;
}

void inspector_state::run_upgrade_job(const api::json::object& request, const on_answer& then) {
  if (!config.upgrade) return then(response("error", "this node cannot be upgraded"));
  const std::function job = [handle = config.upgrade, request] { return handle(request); };
  self->request(spawn_blocking(*self, *config.env, upgrade_job, job), config.upgrade_timeout, call_atom::value)
      .then(
          [this, then](const std::string& result) {
            auto out = api::json::parse(result).as_object();
            out.insert({{"node", config.node_id}, {"name", config.node_name}});
            then(std::move(out));
          },
          [this, then](caf::error& e) { then(response("error", text_of(e))); });
}

} // namespace troupe::actors::inspector
