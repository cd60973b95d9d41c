#include "actors/apiserver/interface/render.hpp"
#include "actors/diagnostics/inspector/asked.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/apiserver/interface/query.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <spdlog/spdlog.h>

// What people ask, and how the answers of all nodes become one.
namespace troupe::actors::inspector {

namespace {

namespace json = api::json;
constexpr std::string_view prefix = "/troupe/v1/inspect/", chaos_prefix = "/troupe/v1/chaos/";
constexpr std::string_view upgrade_prefix = "/troupe/v1/upgrade/";

std::optional<std::uint64_t> number(std::string_view text) { return text::parse_integer<std::uint64_t>(text); }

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
  if (path == "actors") return asked{{{"what", "actors"}, {"all", set(query, "all")}}};
  if (path == "store") return asked{{{"what", "store"}}};
  if (path == "problems") return asked{{{"what", "problems"}}};
  if (path == "history")
    return asked{{{"what", "history"}, {"minutes", number(net::http::first(query, "minutes")).value_or(0)}}};
  if (path == "steps") return asked{{{"what", "steps"}, {"objects", net::http::first(query, "objects")}}};
  if (path == "log-level") return asked{{{"what", "logLevel"}, {"level", net::http::first(query, "level")}}, true};
  if (path == "trace") return asked{trace_by(query), true};
  if (path == "snapshot")
    return asked{.question = {{"what", "snapshot"}, {"shard", number(net::http::first(query, "shard")).value_or(0)}},
                 .changes = true,
                 .work_timeout = config.snapshot_timeout};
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
  constexpr std::uint64_t pause_seconds = 60;
  if (what == "drain") out.question["end"] = set(query, "end");
  if (what == "pause") out.question["seconds"] = number(net::http::first(query, "seconds")).value_or(pause_seconds);
  return out;
}

} // namespace

void respond(const apiserver::http_exchange& x, int code, const json::object& body) {
  auto fields = apiserver::answer_headers("application/json");
  fields.set("Cache-Control", "no-store");
  x.responder.respond(code, std::move(fields), text::valid_utf8(json::serialize(body)));
}

void refuse(const apiserver::http_exchange& x, const api::status& s) { respond(x, s.code, s.document()); }

struct inspector_state::gathering {
  std::map<std::uint64_t, json::object> answers; ///< by node
  std::map<std::uint64_t, policies::inspection::node_sample> placements; ///< To add to the responses
  std::size_t missing = 0;
  std::function<void(json::array)> then;

  void arrived(std::uint64_t node, json::object answer) {
    if (const auto placed = placements.find(node); placed != placements.end()) add_components(placed->second, answer);
    answers[node] = std::move(answer);
    if (--missing > 0) return;
    json::array all;
    for (auto& [id, each] : answers) all.push_back(std::move(each));
    then(std::move(all));
  }
};

void inspector_state::gather(const json::object& question, std::string_view node,
                             std::function<void(json::array)> then, caf::timespan work_timeout) {
  auto g = std::make_shared<gathering>();
  g->then = std::move(then);
  if (api::string_at(question, {"what"}) == "actors") g->placements = placements;
  std::vector<std::pair<std::uint64_t, std::string>> asked;
  for (auto& [id, its_name] : nodes)
    if (node.empty() || node == its_name) asked.emplace_back(id, its_name);
  g->missing = asked.size();
  if (asked.empty()) return g->then({});
  auto text = text::valid_utf8(json::serialize(question));
  for (auto& [node_id, node_name] : asked) {
    auto id = node_id;
    auto failed = [id, called = node_name](const std::string& why) {
      return json::object{{"node", id}, {"name", called}, {"error", why}};
    };
    if (id == config.node_id) {
      answer(question, [=](json::object o) { g->arrived(id, std::move(o)); });
      continue;
    }
    auto peer = peers.find(id);
    if (peer == peers.end() || !peer->second) {
      g->arrived(id, failed("the node is not connected"));
      continue;
    }
    self->request(peer->second, config.node_timeout + work_timeout, call_atom::value, text)
      .then(
        [=, called = node_name](const std::string& told) {
          boost::system::error_code error;
          auto value = json::parse(told, error);
          auto* o = error ? nullptr : value.if_object();
          if (!o) return g->arrived(id, failed("the response is not valid JSON"));
          (*o)["node"] = id; // Nobody speaks for another node.
          (*o)["name"] = called;
          g->arrived(id, std::move(*o));
        },
        [=](caf::error& e) {
          g->arrived(id, failed(e == caf::sec::request_timeout ? "the node did not respond" : text_of(e)));
        });
  }
}

void inspector_state::serve(const apiserver::http_exchange_ptr& x, const apiserver::user& who) {
  auto& r = x->request;
  auto path = net::http::percent_decode(r.path);
  if (!path || !(path->starts_with(chaos_prefix) || path->starts_with(prefix) || path->starts_with(upgrade_prefix)))
    return refuse(*x, api::unknown_resource());
  // As it came: what is decoded may hold line ends.
  spdlog::info("inspector: audit user=\"{}\" verb={} path=\"{}{}{}\" allowed={}", net::http::percent_encode(who.name),
               r.method, r.path, r.query.empty() ? "" : "?", r.query, x->allowed.has_value());
  if (!x->allowed) return refuse(*x, x->allowed.error());
  reply(x, who, *path, std::string(net::http::first(net::http::parse_query(r.query), "node")));
}

void inspector_state::serve_visitor(const apiserver::http_exchange_ptr& x, const apiserver::user& who, bool everybody) {
  auto& r = x->request;
  auto path = net::http::percent_decode(r.path);
  if (!path || !path->starts_with(prefix)) return refuse(*x, api::unknown_resource());
  auto node = std::string(net::http::first(net::http::parse_query(r.query), "node"));
  bool allowed = everybody || node.empty() || node == config.node_name;
  spdlog::info("inspector: audit user=\"{}\" verb={} path=\"{}{}{}\" allowed={} address={}",
               net::http::percent_encode(who.name), r.method, r.path, r.query.empty() ? "" : "?", r.query, allowed,
               r.peer->address);
  if (allowed) return reply(x, who, *path, everybody ? std::move(node) : config.node_name);
  refuse(*x, {403, "Forbidden",
              fmt::format("forbidden: User \"{}\" cannot ask about node \"{}\": a node's certificate is valid for that "
                          "node only",
                          who.name, node)});
}

void inspector_state::reply(const apiserver::http_exchange_ptr& x, const apiserver::user& who, std::string_view path,
                            std::string node) {
  auto& r = x->request;
  const auto query = net::http::parse_query(r.query);
  bool way = path == "/troupe/v1/inspect/follow";
  if (way || path == "/troupe/v1/inspect/why")
    return r.method == "GET" ? serve_object(x, who, way) : refuse(*x, apiserver::wrong_method());
  auto q = path.starts_with(upgrade_prefix)
             ? parse_upgrade_request(config, path.substr(upgrade_prefix.size()), query, r.body)
           : path.starts_with(chaos_prefix) ? chaos_asked_by(*this, path.substr(chaos_prefix.size()), query)
                                            : asked_by(config, path.substr(prefix.size()), query);
  if (!q) return refuse(*x, q.error());
  if (r.method != (q->changes ? "POST" : "GET")) return refuse(*x, apiserver::wrong_method());
  if (q->of_a_node && node.empty())
    return refuse(*x, api::bad_request("actor IDs are unique only within a node: select one with ?node="));
  if (q->changes) q->question["by"] = who.name;
  gather(q->question, node, [=, this, one = q->of_a_node, changes = q->changes, reason = q->reason](json::array all) {
    if (!node.empty() && all.empty())
      return refuse(*x, api::bad_request("there is no node \"" + node + "\" in the cluster"));
    if (changes) record_all(who.name, std::string(reason), all);
    if (!one) return respond(*x, 200, {{"nodes", std::move(all)}});
    auto& o = all[0].get_object();
    auto why = api::string_at(o, {"error"});
    if (why.empty()) return respond(*x, 200, o);
    refuse(*x, {changes ? 409 : 404, changes ? "Conflict" : "NotFound", fmt::format("node {}: {}", node, why)});
  }, q->work_timeout);
}

void inspector_state::record_all(const std::string& by, const std::string& reason, const json::array& answers) {
  for (auto& each : answers)
    if (auto done = api::string_at(each, {"done"}); !done.empty())
      record(std::string(api::string_at(each, {"name"})), reason, fmt::format("{}: {}", by, done));
}

} // namespace troupe::actors::inspector
