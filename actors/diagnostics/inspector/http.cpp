#include "actors/diagnostics/inspector/http.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/diagnostics/inspector/caller_access.hpp"
#include "actors/diagnostics/inspector/pod_failures.hpp"
#include "actors/diagnostics/inspector/requests.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/apiserver/interface/query.hpp"
#include "policies/diagnostics/chaos/order.hpp"
#include "policies/diagnostics/inspector/flows.hpp"
#include "policies/framework/units.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sstream>

// Turns HTTP requests into queries for the nodes, and their results into responses.
namespace troupe::actors::inspector {

namespace {

constexpr std::string_view prefix = "/troupe/v1/inspect/", chaos_prefix = "/troupe/v1/chaos/";
constexpr std::string_view upgrade_prefix = "/troupe/v1/upgrade/";

using parsed_request = tl::expected<node_request, api::status>;

std::string string_parameter(const net::http::query_parameters& query, const char* name) {
  return std::string(net::http::first(query, name));
}

std::optional<std::uint64_t> number_parameter(const net::http::query_parameters& query, const char* name) {
  return text::parse_integer<std::uint64_t>(net::http::first(query, name));
}

/// Returns a duration as a number of the rule's steps, which is also the meaning of a value without a unit.
tl::expected<std::int64_t, api::status> duration_parameter(const net::http::query_parameters& query, const char* name,
                                                           const units::rule& valid, std::int64_t fallback = 0) {
  const auto input = net::http::first(query, name);
  if (input.empty()) return fallback;
  const auto value = units::parse(input, valid.or_number());
  if (!value) return tl::unexpected(api::bad_request(fmt::format("{}: {}", name, value.error())));
  return *value / valid.step;
}

bool flag_parameter(const net::http::query_parameters& query, const char* name) {
  return policies::pipeline::flag({query.begin(), query.end()}, name);
}

/// `path` is "ID" or "ID/VERB".
parsed_request parse_actor_request(std::string_view path, const net::http::query_parameters& query) {
  const auto slash = std::min(path.find('/'), path.size());
  const auto id = text::parse_integer<std::uint64_t>(path.substr(0, slash));
  if (!id) return tl::unexpected(api::unknown_resource());
  const auto verb = path.substr(slash);
  node_request out{.changes = !verb.empty(), .is_for_one_node = true};
  if (verb.empty()) {
    out.query.body = inspection::actor_query{*id};
  } else if (verb == "/restart") {
    out.query.body = inspection::restart_query{*id};
  } else if (verb == "/resume") {
    out.query.body = inspection::resume_query{*id};
  } else if (verb == "/drain") {
    out.query.body = inspection::drain_query{*id, flag_parameter(query, "end")};
  } else if (verb == "/pause") {
    constexpr std::int64_t default_seconds = 60;
    const auto seconds = duration_parameter(query, "seconds", units::whole_seconds(), default_seconds);
    if (!seconds) return tl::unexpected(seconds.error());
    out.query.body = inspection::pause_query{*id, *seconds};
  } else {
    return tl::unexpected(api::unknown_resource());
  }
  return out;
}

inspection::trace_query parse_trace_query(const net::http::query_parameters& query) {
  return {.end = flag_parameter(query, "end"),
          .session = string_parameter(query, "session"),
          .role = string_parameter(query, "role"),
          .type = string_parameter(query, "type"),
          .object = string_parameter(query, "object"),
          .actor = number_parameter(query, "actor"),
          .limit = number_parameter(query, "limit")};
}

/// `path` is below `/troupe/v1/inspect/`.
parsed_request parse_inspect_request(const inspector_config& config, std::string_view path,
                                     const net::http::query_parameters& query) {
  constexpr std::string_view actor_prefix = "actors/";
  if (path.starts_with(actor_prefix)) return parse_actor_request(path.substr(actor_prefix.size()), query);
  if (path == "actors")
    return node_request{{inspection::actors_query{flag_parameter(query, "all"), flag_parameter(query, "types")}}};
  if (path == "store") return node_request{{inspection::store_query()}};
  if (path == "memory") return node_request{{inspection::memory_query()}};
  if (path == "problems") return node_request{{inspection::problems_query()}};
  if (path == "steps") return node_request{{inspection::steps_query{string_parameter(query, "objects")}}};
  if (path == "history") {
    const auto minutes = duration_parameter(query, "minutes", units::durations(units::minute));
    if (!minutes) return tl::unexpected(minutes.error());
    return node_request{{inspection::history_query{*minutes}}};
  }
  if (path == "log-level")
    return node_request{.query = {inspection::log_level_query{string_parameter(query, "level")}}, .changes = true};
  if (path == "trace") return node_request{.query = {parse_trace_query(query)}, .changes = true};
  if (path == "snapshot")
    return node_request{.query = {inspection::snapshot_query{number_parameter(query, "shard").value_or(0)}},
                        .changes = true,
                        .work_timeout = config.snapshot_timeout};
  json::object parameters;
  for (const auto& [name, value] : query)
    parameters.emplace(name, value);
  auto forwarded = inspection::query_for_url(path, std::move(parameters));
  if (!forwarded) return tl::unexpected(api::unknown_resource());
  return node_request{std::move(*forwarded)};
}

/// Returns the addresses of the named nodes and their pods. Without names, it selects all nodes except `own_node`.
tl::expected<json::array, api::status> addresses_of(const peer_table& peers, std::string_view names,
                                                    const std::string& own_node) {
  json::array out;
  const auto add = [&](const std::vector<std::string>& addresses) {
    for (const auto& address : addresses)
      out.emplace_back(address);
  };
  if (names.empty())
    for (const auto& [name, addresses] : peers.addresses())
      if (name != own_node) add(addresses);
  std::istringstream words{std::string(names)};
  for (std::string name; std::getline(words, name, ',');) {
    const auto found = peers.addresses().find(name);
    if (found == peers.addresses().end())
      return tl::unexpected(api::bad_request("there is no node \"" + name + "\" in the cluster"));
    if (name == own_node) return tl::unexpected(api::bad_request("a node cannot be partitioned from itself"));
    add(found->second);
  }
  return out;
}

/// Returns the order that begins a fault on one node.
tl::expected<json::object, api::status> parse_fault_order(const peer_table& peers,
                                                          const net::http::query_parameters& query) {
  const auto node = string_parameter(query, "node"), fault = string_parameter(query, "fault");
  if (node.empty()) return tl::unexpected(api::bad_request("a fault applies to one node: select it with ?node="));
  const auto duration = duration_parameter(query, "for", units::durations(units::millisecond));
  if (!duration) return tl::unexpected(duration.error());
  // For packet loss, the same field carries a percentage.
  const auto share = policies::chaos::read_share(net::http::first(query, "by"));
  auto amount = duration_parameter(query, "by", units::durations(units::millisecond, -units::duration_max));
  if (share && fault == "loss") amount = std::int64_t{*share};
  if (!amount) return tl::unexpected(amount.error());
  json::object order{{"order", "begin"},
                     {"fault", fault},
                     {"actor", net::http::first(query, "actor")},
                     {"forMs", *duration},
                     {"byMs", *amount}};
  const auto kind = policies::chaos::read_fault_kind(fault);
  if (!kind || !policies::chaos::of_ways(*kind)) return order;
  auto others = addresses_of(peers, net::http::first(query, "other"), node);
  if (!others) return tl::unexpected(others.error());
  order["addresses"] = std::move(*others);
  return order;
}

/// `path` is below `/troupe/v1/chaos/`.
parsed_request parse_chaos_request(const peer_table& peers, std::string_view path,
                                   const net::http::query_parameters& query) {
  node_request out{.changes = true, .event_reason = "Chaos"};
  auto& order = out.query.body.emplace<inspection::chaos_query>().order;
  if (path == "heal") {
    out.work_timeout = fault_timeout / 2; // Helper processes undo the faults, and the CLI may wait only 15 seconds.
    order["order"] = "heal";
  } else if (path == "end") {
    out.work_timeout = fault_timeout;
    order.insert({{"order", "endApp"}, {"id", net::http::first(query, "id")}});
  } else if (path == "begin") {
    auto fault = policies::documents::read_object(net::http::first(query, "order"));
    if (!fault) return tl::unexpected(api::bad_request("invalid order: " + fault.error().message()));
    out.work_timeout = fault_timeout;
    out.is_for_one_node = !net::http::first(query, "node").empty();
    order.insert({{"order", "beginApp"}, {"app", std::move(*fault)}});
  } else if (path != "faults") {
    return tl::unexpected(api::unknown_resource());
  } else if (net::http::first(query, "fault").empty()) {
    out.changes = false;
    order["order"] = "list";
  } else {
    auto fault = parse_fault_order(peers, query);
    if (!fault) return tl::unexpected(fault.error());
    out.is_for_one_node = true;
    order = std::move(*fault);
  }
  return out;
}

/// Records an Event about each node that has changed something.
void record_changes(inspector_state& state, const node_request& request, const json::array& results) {
  for (const auto& result : inspection::decode_results<inspection::action_report>(results)) {
    if (result.report.done.empty()) continue;
    events::report event;
    event.who = apiserver::admin();
    event.what.about = {"v1", "Node", "", result.name, result.name, "", ""};
    event.what.reason = request.event_reason;
    event.what.message = fmt::format("{}: {}", request.query.user, result.report.done);
    event.what.component = "inspector";
    state.record(std::move(event));
  }
}

void send_results(const apiserver::http_exchange& x, const node_request& request, const std::string& node,
                  json::array results) {
  if (!node.empty() && results.empty())
    return reject(x, api::bad_request("there is no node \"" + node + "\" in the cluster"));
  if (const auto* flows = std::get_if<inspection::flows_query>(&request.query.body))
    return respond(
        x, 200,
        api::encode_document(join_flows(inspection::decode_results<inspection::flow_report>(results), flows->level)));
  if (!request.is_for_one_node) return respond(x, 200, inspection::nodes_response(std::move(results)));
  const auto error = inspection::decode_result<inspection::action_report>(results[0]).error;
  if (error.empty()) return respond(x, 200, results[0].get_object());
  const auto message = fmt::format("node {}: {}", node, error);
  reject(x, {request.changes ? 409 : 404, request.changes ? "Conflict" : "NotFound", message});
}

task<> serve_query(inspector_state& state, apiserver::http_exchange_ptr x, apiserver::user user, node_request request,
                   std::string node) {
  auto results = co_await gather_for(state, std::move(user), request.query, node, request.work_timeout);
  if (request.changes) record_changes(state, request, results);
  send_results(*x, request, node, std::move(results));
}

parsed_request parse_node_request(const inspector_state& state, std::string_view path,
                                  const net::http::request& request) {
  const auto query = net::http::parse_query(request.query);
  if (path.starts_with(upgrade_prefix))
    return parse_upgrade_request(state.config(), path.substr(upgrade_prefix.size()), query, request.body);
  if (path.starts_with(chaos_prefix))
    return parse_chaos_request(state.peers(), path.substr(chaos_prefix.size()), query);
  return parse_inspect_request(state.config(), path.substr(prefix.size()), query);
}

void route(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& user,
           std::string_view path, std::string node, bool is_direct) {
  const auto& method = x->request.method;
  const bool follow = path == "/troupe/v1/inspect/follow";
  if (follow || path == "/troupe/v1/inspect/why")
    return method == "GET" ? start_task(serve_object(state, x, user, follow)) : reject(*x, apiserver::wrong_method());
  if (path == "/troupe/v1/inspect/waterfall")
    return method == "GET" ? start_task(serve_waterfall(state, x, node)) : reject(*x, apiserver::wrong_method());
  auto request = parse_node_request(state, path, x->request);
  if (!request) return reject(*x, request.error());
  if (method != (request->changes ? "POST" : "GET")) return reject(*x, apiserver::wrong_method());
  if (request->is_for_one_node && node.empty())
    return reject(*x, api::bad_request("actor IDs are unique only within a node: select one with ?node="));
  if (request->changes) request->query.user = user.name;
  // A direct request has the certificate of an administrator or of the queried node, whose holder is root there.
  start_task(serve_query(state, x, is_direct ? apiserver::admin() : user, std::move(*request), std::move(node)));
}

} // namespace

parsed_request parse_upgrade_request(const inspector_config& config, std::string_view action,
                                     const net::http::query_parameters& query, std::string_view body) {
  const bool changes = action != "status";
  if (changes && net::http::first(query, "node").empty())
    return tl::unexpected(api::bad_request("nodes are upgraded one at a time: select one with ?node="));
  node_request out{.changes = changes, .is_for_one_node = changes, .event_reason = "Upgrade"};
  // A status request must quickly report a node that does not respond.
  if (changes) out.work_timeout = config.upgrade_timeout;
  auto& request = out.query.body.emplace<inspection::upgrade_query>().request;
  request["action"] = action;
  for (const auto* key : {"offset", "size", "sha256", "timeout"})
    request[key] = net::http::first(query, key);
  if (action == "upload") request["data"] = text::encode_base64(body);
  return out;
}

void respond(const apiserver::http_exchange& x, int code, const json::object& body) {
  auto fields = apiserver::answer_headers("application/json");
  fields.set("Cache-Control", "no-store");
  x.responder.respond(code, std::move(fields), text::valid_utf8(json::serialize(body)));
}

void reject(const apiserver::http_exchange& x, const api::status& status) {
  respond(x, status.code, status.document());
}

void serve(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& user) {
  auto& r = x->request;
  auto path = net::http::percent_decode(r.path);
  if (!path || !(path->starts_with(chaos_prefix) || path->starts_with(prefix) || path->starts_with(upgrade_prefix)))
    return reject(*x, api::unknown_resource());
  // It needs no permission for its path, because it checks the user's access to the logs of each pod.
  if (*path == inspection::failures_path) return start_task(serve_pod_failures(state, x, user));
  // The log has the encoded path, because the decoded one may contain line breaks.
  spdlog::info("inspector: audit user=\"{}\" verb={} path={:?} allowed={}", net::http::percent_encode(user.name),
               r.method, r.path + (r.query.empty() ? "" : "?") + r.query, x->allowed.has_value());
  if (!x->allowed) return reject(*x, x->allowed.error());
  route(state, x, user, *path, std::string(net::http::first(net::http::parse_query(r.query), "node")), false);
}

void serve_direct(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& user,
                  bool all_nodes) {
  auto& r = x->request;
  auto path = net::http::percent_decode(r.path);
  // `troupe status --ready` reads the upgrade status. The actions that change an installation need the API server.
  if (!path || !(path->starts_with(prefix) || *path == fmt::format("{}status", upgrade_prefix)))
    return reject(*x, api::unknown_resource());
  auto node = std::string(net::http::first(net::http::parse_query(r.query), "node"));
  bool allowed = all_nodes || node.empty() || node == state.config().node_name;
  spdlog::info("inspector: audit user=\"{}\" verb={} path=\"{}{}{}\" allowed={} address={}",
               net::http::percent_encode(user.name), r.method, r.path, r.query.empty() ? "" : "?", r.query, allowed,
               r.peer->address);
  if (allowed) return route(state, x, user, *path, all_nodes ? node : state.config().node_name, true);
  reject(*x, {403, "Forbidden",
              fmt::format("forbidden: User \"{}\" cannot ask about node \"{}\": a node's certificate is valid for that "
                          "node only",
                          user.name, node)});
}

} // namespace troupe::actors::inspector
