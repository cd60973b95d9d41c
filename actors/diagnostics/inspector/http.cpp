#include "actors/apiserver/interface/render.hpp"
#include "actors/diagnostics/inspector/asked.hpp"
#include "actors/diagnostics/inspector/node_queries.hpp"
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

std::optional<std::uint64_t> number(std::string_view text) { return text::parse_integer<std::uint64_t>(text); }

/// Returns a duration as a number of the rule's steps, which is also the meaning of a value without a unit.
tl::expected<std::int64_t, api::status> duration_parameter(const net::http::query_parameters& query, const char* name,
                                                           const units::rule& valid, std::int64_t fallback = 0) {
  const auto input = net::http::first(query, name);
  if (input.empty()) return fallback;
  const auto value = units::parse(input, valid.or_number());
  if (!value) return tl::unexpected(api::bad_request(fmt::format("{}: {}", name, value.error())));
  return *value / valid.step;
}

bool set(const net::http::query_parameters& query, const char* name) {
  return policies::pipeline::flag({query.begin(), query.end()}, name);
}

json::object trace_by(const net::http::query_parameters& query) {
  json::object out{{"what", "trace"}, {"end", set(query, "end")}};
  for (auto* text : {"session", "role", "type", "object"}) out[text] = net::http::first(query, text);
  for (auto* value : {"actor", "limit"})
    if (auto n = number(net::http::first(query, value))) out[value] = *n;
  return out;
}

/// What a path stands for.
tl::expected<asked, api::status> asked_by(const inspector_config& config, std::string_view path,
                                          const net::http::query_parameters& query) {
  if (path == "actors") return asked{{{"what", "actors"}, {"all", set(query, "all")}, {"types", set(query, "types")}}};
  if (path == "store") return asked{{{"what", "store"}}};
  if (path == "memory") return asked{{{"what", "memory"}}};
  if (path == "problems") return asked{{{"what", "problems"}}};
  if (path == "history") {
    const auto minutes = duration_parameter(query, "minutes", units::durations(units::minute));
    if (!minutes) return tl::unexpected(minutes.error());
    return asked{{{"what", "history"}, {"minutes", *minutes}}};
  }
  if (path == "steps") return asked{{{"what", "steps"}, {"objects", net::http::first(query, "objects")}}};
  if (path == "log-level") return asked{{{"what", "logLevel"}, {"level", net::http::first(query, "level")}}, true};
  if (path == "trace") return asked{trace_by(query), true};
  if (path == "snapshot")
    return asked{.question = {{"what", "snapshot"}, {"shard", number(net::http::first(query, "shard")).value_or(0)}},
                 .changes = true,
                 .work_timeout = config.snapshot_timeout};
  if (find_node_query(path)) {
    json::object parameters;
    for (const auto& [name, value] : query) parameters.emplace(name, value);
    return asked{node_question(path, std::move(parameters))};
  }
  constexpr std::string_view one = "actors/";
  if (!path.starts_with(one)) return tl::unexpected(api::unknown_resource());
  auto text = path.substr(one.size());
  std::string what = "actor";
  for (std::string_view verb : {"restart", "pause", "resume", "drain"})
    if (text.ends_with(verb) && text.substr(0, text.size() - verb.size()).ends_with('/')) {
      text.remove_suffix(verb.size() + 1);
      what = verb;
      break;
    }
  auto id = number(text);
  if (!id) return tl::unexpected(api::unknown_resource());
  asked out{{{"what", what}, {"id", *id}}, what != "actor", true};
  constexpr std::int64_t pause_seconds = 60;
  if (what == "drain") out.question["end"] = set(query, "end");
  if (what == "pause") {
    const auto seconds = duration_parameter(query, "seconds", units::whole_seconds(), pause_seconds);
    if (!seconds) return tl::unexpected(seconds.error());
    out.question["seconds"] = *seconds;
  }
  return out;
}

/// How the nodes of that name are reached, they and their pods; all but `but` if there is no name.
tl::expected<json::array, api::status> addresses_of(const peer_table& peers, std::string_view names,
                                                    const std::string& but) {
  json::array out;
  auto add = [&](const std::vector<std::string>& of) {
    for (auto& a : of) out.emplace_back(a);
  };
  if (names.empty())
    for (auto& [name, of] : peers.addresses())
      if (name != but) add(of);
  std::istringstream words{std::string(names)};
  for (std::string name; std::getline(words, name, ',');) {
    auto of = peers.addresses().find(name);
    if (of == peers.addresses().end())
      return tl::unexpected(api::bad_request("there is no node \"" + name + "\" in the cluster"));
    if (name == but) return tl::unexpected(api::bad_request("a node cannot be partitioned from itself"));
    add(of->second);
  }
  return out;
}

tl::expected<asked, api::status> chaos_asked_by(const peer_table& peers, std::string_view path,
                                                const net::http::query_parameters& query) {
  asked out{{{"what", "chaos"}}, true, false, "Chaos"};
  if (path == "begin" || path == "end") out.work_timeout = fault_timeout;
  if (path == "heal") {
    out.work_timeout = fault_timeout / 2; // Helper processes undo the faults, and the CLI may wait only 15 seconds.
    out.question["order"] = "heal";
    return out;
  }
  if (path == "end") {
    out.question.insert({{"order", "endApp"}, {"id", net::http::first(query, "id")}});
    return out;
  }
  if (path == "begin") {
    auto order = policies::documents::read_object(net::http::first(query, "order"));
    if (!order) return tl::unexpected(api::bad_request("invalid order: " + order.error().message()));
    out.question.insert({{"order", "beginApp"}, {"app", std::move(*order)}});
    out.of_a_node = !net::http::first(query, "node").empty();
    return out;
  }
  if (path != "faults") return tl::unexpected(api::unknown_resource());
  auto fault = net::http::first(query, "fault");
  if (fault.empty()) {
    out.question["order"] = "list";
    out.changes = false;
    return out;
  }
  std::string node(net::http::first(query, "node"));
  if (node.empty()) return tl::unexpected(api::bad_request("a fault applies to one node: select it with ?node="));
  out.of_a_node = true;
  out.question["order"] = "begin";
  for (auto [text, field] : {std::pair("fault", "fault"), {"actor", "actor"}})
    out.question[field] = net::http::first(query, text);
  const auto duration = duration_parameter(query, "for", units::durations(units::millisecond));
  if (!duration) return tl::unexpected(duration.error());
  out.question["forMs"] = *duration;
  // For packet loss, the same field carries a percentage.
  const auto share = policies::chaos::read_share(net::http::first(query, "by"));
  auto amount = duration_parameter(query, "by", units::durations(units::millisecond, -units::duration_max));
  if (share && fault == "loss") amount = std::int64_t{*share};
  if (!amount) return tl::unexpected(amount.error());
  out.question["byMs"] = *amount;
  auto kind = policies::chaos::read_fault_kind(fault);
  if (!kind || !policies::chaos::of_ways(*kind)) return out;
  auto others = addresses_of(peers, net::http::first(query, "other"), node);
  if (!others) return tl::unexpected(others.error());
  out.question["addresses"] = std::move(*others);
  return out;
}

/// Records an Event about each node that has changed something.
void record_changes(inspector_state& state, const asked& query, const json::array& results) {
  for (auto& result : results) {
    const auto done = api::string_at(result, {"done"});
    if (done.empty()) continue;
    const std::string node(api::string_at(result, {"name"}));
    events::report r;
    r.who = apiserver::admin();
    r.what.about = {"v1", "Node", "", node, node, "", ""};
    r.what.reason = query.reason;
    r.what.message = fmt::format("{}: {}", api::string_at(query.question, {"by"}), done);
    r.what.component = "inspector";
    state.record(std::move(r));
  }
}

void send_results(const apiserver::http_exchange& x, const asked& query, const std::string& node, json::array all) {
  if (!node.empty() && all.empty())
    return refuse(x, api::bad_request("there is no node \"" + node + "\" in the cluster"));
  if (api::string_at(query.question, {"what"}) == "flows")
    return respond(x, 200, policies::inspection::join_flows(all, api::string_at(query.question, {"by"})));
  if (!query.of_a_node) return respond(x, 200, {{"nodes", std::move(all)}});
  const auto error = api::string_at(all[0], {"error"});
  if (error.empty()) return respond(x, 200, all[0].get_object());
  const auto message = fmt::format("node {}: {}", node, error);
  refuse(x, {query.changes ? 409 : 404, query.changes ? "Conflict" : "NotFound", message});
}

task<> serve_query(inspector_state& state, apiserver::http_exchange_ptr x, asked query, std::string node) {
  auto results = co_await state.gather(query.question, node, query.work_timeout);
  if (query.changes) record_changes(state, query, results);
  send_results(*x, query, node, std::move(results));
}

void route(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& who,
           std::string_view path, std::string node) {
  auto& r = x->request;
  const auto query = net::http::parse_query(r.query);
  bool way = path == "/troupe/v1/inspect/follow";
  if (way || path == "/troupe/v1/inspect/why")
    return r.method == "GET" ? start_task(serve_object(state, x, who, way)) : refuse(*x, apiserver::wrong_method());
  if (path == "/troupe/v1/inspect/waterfall")
    return r.method == "GET" ? start_task(serve_waterfall(state, x, node)) : refuse(*x, apiserver::wrong_method());
  auto q = path.starts_with(upgrade_prefix)
             ? parse_upgrade_request(state.config(), path.substr(upgrade_prefix.size()), query, r.body)
           : path.starts_with(chaos_prefix) ? chaos_asked_by(state.peers(), path.substr(chaos_prefix.size()), query)
                                            : asked_by(state.config(), path.substr(prefix.size()), query);
  if (!q) return refuse(*x, q.error());
  if (r.method != (q->changes ? "POST" : "GET")) return refuse(*x, apiserver::wrong_method());
  if (q->of_a_node && node.empty())
    return refuse(*x, api::bad_request("actor IDs are unique only within a node: select one with ?node="));
  if (q->changes) q->question["by"] = who.name;
  start_task(serve_query(state, x, std::move(*q), std::move(node)));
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

void respond(const apiserver::http_exchange& x, int code, const json::object& body) {
  auto fields = apiserver::answer_headers("application/json");
  fields.set("Cache-Control", "no-store");
  x.responder.respond(code, std::move(fields), text::valid_utf8(json::serialize(body)));
}

void refuse(const apiserver::http_exchange& x, const api::status& s) { respond(x, s.code, s.document()); }

void serve(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& who) {
  auto& r = x->request;
  auto path = net::http::percent_decode(r.path);
  if (!path || !(path->starts_with(chaos_prefix) || path->starts_with(prefix) || path->starts_with(upgrade_prefix)))
    return refuse(*x, api::unknown_resource());
  // It needs no permission for its path, because it checks the user's access to the logs of each pod.
  if (*path == policies::inspection::failures_path) return start_task(serve_pod_failures(state, x, who));
  // As it came: what is decoded may hold line ends.
  spdlog::info("inspector: audit user=\"{}\" verb={} path=\"{}{}{}\" allowed={}", net::http::percent_encode(who.name),
               r.method, r.path, r.query.empty() ? "" : "?", r.query, x->allowed.has_value());
  if (!x->allowed) return refuse(*x, x->allowed.error());
  route(state, x, who, *path, std::string(net::http::first(net::http::parse_query(r.query), "node")));
}

void serve_visitor(inspector_state& state, const apiserver::http_exchange_ptr& x, const apiserver::user& who,
                   bool everybody) {
  auto& r = x->request;
  auto path = net::http::percent_decode(r.path);
  // `troupe status --ready` reads the upgrade status. The actions that change an installation need the API server.
  if (!path || !(path->starts_with(prefix) || *path == fmt::format("{}status", upgrade_prefix)))
    return refuse(*x, api::unknown_resource());
  auto node = std::string(net::http::first(net::http::parse_query(r.query), "node"));
  bool allowed = everybody || node.empty() || node == state.config().node_name;
  spdlog::info("inspector: audit user=\"{}\" verb={} path=\"{}{}{}\" allowed={} address={}",
               net::http::percent_encode(who.name), r.method, r.path, r.query.empty() ? "" : "?", r.query, allowed,
               r.peer->address);
  if (allowed) return route(state, x, who, *path, everybody ? std::move(node) : state.config().node_name);
  refuse(*x, {403, "Forbidden",
              fmt::format("forbidden: User \"{}\" cannot ask about node \"{}\": a node's certificate is valid for that "
                          "node only",
                          who.name, node)});
}

} // namespace troupe::actors::inspector
