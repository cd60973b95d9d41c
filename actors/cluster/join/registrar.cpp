#include "actors/cluster/join/registrar.hpp"
#include "actors/apiserver/interface/render.hpp"
#include "actors/cluster/settings/controller.hpp"
#include "actors/framework/base/inspect.hpp"
#include "net/http/target.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::actors::join {

namespace {

std::string_view subject_of(std::string_view path) { return path.substr(0, path.find('/')); }

/// Returns the path after its first segment.
std::string item_of(const question& request) {
  const auto slash = request.path.find('/');
  return slash == std::string::npos ? std::string() : request.path.substr(slash + 1);
}

struct route {
  std::string_view method, path; ///< A final "*" matches any text.
  task<answer> (*start)(registrar_state&, const question&);
};

task<answer> pass_to_settings(registrar_state& state, const question& request) {
  return actors::cluster::call_settings_controller(state.context, request);
}

/// The first match serves a request.
const route routes[] = {
    {"GET", "ca", [](auto& s, auto&) { return s.joins.authority(); }},
    {"POST", "join", [](auto& s, auto& request) { return s.joins.join(request); }},
    {"POST", "renew", [](auto& s, auto& request) { return s.joins.renew(request); }},
    {"POST", "catch-up", [](auto& s, auto& request) { return s.joins.catch_up(request); }},
    {"GET", "tokens", [](auto& s, auto&) { return s.tokens.list(); }},
    {"POST", "tokens", [](auto& s, auto& request) { return s.tokens.create(request); }},
    {"DELETE", "tokens/*", [](auto& s, auto& request) { return s.tokens.remove(item_of(request)); }},
    {"GET", "nodes", [](auto& s, auto&) { return s.nodes.list(); }},
    {"DELETE", "nodes/*", [](auto& s, auto& request) { return s.nodes.remove(item_of(request)); }},
    {"GET", "components", [](auto& s, auto&) { return s.components.list(); }},
    {"POST", "components", [](auto& s, auto& request) { return s.components.change(request); }},
    {"GET", "keys", [](auto& s, auto&) { return s.keys.show(); }},
    {"POST", "keys", [](auto& s, auto& request) { return s.keys.rotate(request); }},
    {"POST", "keys/backup", [](auto& s, auto&) { return s.keys.take_backup(); }},
    {"GET", "settings", pass_to_settings},
    {"POST", "settings", pass_to_settings},
    {"DELETE", "settings", pass_to_settings},
    {"POST", "settings/sync", pass_to_settings},
    {"GET", "store", [](auto& s, auto&) { return s.store_members.show(); }},
    {"GET", "store/tolerance", [](auto& s, auto&) { return s.store_members.tolerance(); }},
    {"POST", "store/leader", [](auto& s, auto& request) { return s.store_members.transfer_leadership(request); }},
    {"POST", "store/voters", [](auto& s, auto& request) { return s.store_members.set_voters(request); }},
    {"POST", "store/check", [](auto& s, auto& request) { return s.store_members.check(request); }},
    {"GET", "store/shards", [](auto& s, auto&) { return s.store_shards.show(); }},
    {"*", "store/shards*", [](auto& s, auto& request) { return s.store_shards.change(request); }},
    {"GET", "store/encryption", [](auto& s, auto&) { return s.encryption.show(); }},
    {"POST", "store/encryption/step", [](auto& s, auto& request) { return s.encryption.rewrite_values(request); }},
    {"*", "store/encryption*", [](auto& s, auto& request) { return s.encryption.change(request); }},
};

bool matches(std::string_view pattern, std::string_view text) {
  return pattern.ends_with('*') ? text.starts_with(pattern.substr(0, pattern.size() - 1)) : text == pattern;
}

/// Authorizes a request and returns its operation.
task<answer> dispatch(registrar_state& state, const question& request) {
  const auto subject = subject_of(request.path);
  // These requests arrive here only without an inspector, which means that the node is starting or stopping.
  if (subject == "inspect" || subject == "chaos")
    reject(api::service_unavailable("the inspector of this node is unavailable; try again, or use another node"));
  if (std::ranges::find(routes, subject, &route::path) == std::end(routes)) reject(api::unknown_resource());
  // The CA is public, a join has a token, a catch-up has a node's key, and a renewal or a sync has a node certificate.
  if (subject != "ca" && subject != "join" && subject != "renew" && request.path != "settings/sync" &&
      subject != "catch-up")
    or_reject(request.allowed);
  const auto path = item_of(request).empty() ? subject : std::string_view(request.path);
  for (const auto& each : routes)
    if (matches(each.method, request.method) && matches(each.path, path)) return each.start(state, request);
  reject(apiserver::wrong_method());
}

task<shared<answer>> serve(registrar_state& state, shared<question> request) {
  auto& config = state.context.config;
  if (config.current_keys) static_cast<registrar_keys&>(config) = config.current_keys();
  answer response;
  try {
    auto operation = dispatch(state, *request);
    response = co_await operation;
  } catch (const rejection& error) {
    response = error_response(error.status);
  } catch (const request_error& error) {
    response = error_response(store_failure(error.cause()));
  }
  co_return share(std::move(response));
}

task<> serve_http(registrar_state& state, apiserver::http_exchange_ptr exchange) {
  auto request = question_of(*exchange);
  if (!request) co_return respond(*exchange, error_response(request.error()));
  const auto response = co_await serve(state, share(std::move(*request)));
  respond(*exchange, *response);
}

api::json::object describe(const registrar_state& s) {
  return {{"store", bool(s.context.main_shard)},
          {"shards", bool(s.context.shard_manager)},
          {"apiServer", bool(s.context.api_server)},
          {"inspector", bool(s.inspector)},
          {"backup", bool(s.backup)},
          {"removalsAwaited", listed(s.nodes.pending_removals(), [](auto& name) { return name; })}};
}

} // namespace

registrar_state::registrar_state(self_pointer self) : context(self->core()) {}

registrar_actor::behavior_type registrar(registrar_state::self_pointer self, environment_ptr env,
                                         directory::directory_actor directory, registrar_config config,
                                         net::certificates::random_source random) {
  auto& s = self->state;
  s.context.env = std::move(env);
  s.context.config = std::move(config);
  s.context.random = std::move(random);
  s.context.directory = directory;
  const dependencies needs(self, directory);
  needs.bind(roles::store_shard(0), s.context.main_shard);
  needs.bind(roles::shard_manager, s.context.shard_manager);
  needs.bind(roles::api_server, s.context.api_server);
  needs.bind(roles::inspector_routes, s.inspector);
  needs.bind(roles::backup_routes, s.backup);
  needs.subscribe(roles::membership);
  needs.follow("nodes");
  directory::offer(directory, roles::registrar, self);
  tell_state(self, [&s] { return describe(s); });
  return {
      [self, &s](http_atom, const apiserver::http_exchange_ptr& exchange, const apiserver::user& user) {
        const auto& path = exchange->request.path;
        if (s.inspector && (path.starts_with("/troupe/v1/inspect/") || path.starts_with("/troupe/v1/chaos/") ||
                            path.starts_with("/troupe/v1/upgrade/")))
          return self->send(s.inspector, http_atom::value, exchange, user);
        if (s.backup && (path == "/troupe/v1/store/snapshot" || path.starts_with("/troupe/v1/volumes/") ||
                         path.starts_with("/troupe/v1/backups/")))
          return self->send(s.backup, http_atom::value, exchange, user);
        start_task(serve_http(s, exchange));
      },
      [self, &s](call_atom, const shared<question>& request) { return self->respond_with(serve(s, request)); },
      [&s, needs](nodes_atom, const shared<node_list>& records) {
        s.context.reachability.update(records, s.context.config.node_id, needs, s.context.env);
        s.keys.records_changed(*records, needs);
        s.nodes.records_changed(records);
      },
      [&s](changed_atom, const shared<informer::update>& update) { s.nodes.objects_changed(*update); },
  };
}

namespace {

constexpr std::size_t body_max = 64 * 1024, settings_body_max = std::size_t{2} << 20;

} // namespace

api::result<question> question_of(apiserver::http_exchange& x) {
  const auto limit = x.request.path.starts_with("/troupe/v1/settings") ? settings_body_max : body_max;
  if (x.request.body.size() > limit)
    return api::failure(api::request_entity_too_large(fmt::format("the request is larger than {} KiB", limit >> 10)));
  auto path = net::http::percent_decode(x.request.path);
  if (!path || !path->starts_with(apiserver::extension_prefix))
    return api::failure(api::bad_request("invalid URL escape in path"));
  question q;
  q.method = x.request.method;
  q.path = path->substr(apiserver::extension_prefix.size());
  q.body = std::move(x.request.body);
  q.allowed = x.allowed;
  if (auto& peer = x.request.peer) {
    q.address = peer->address;
    auto& c = peer->certificate;
    if (c.presented && c.verified)
      q.node = policies::cluster::identity_of({c.common_name, c.organizations, c.dns_names});
  }
  return q;
}

void respond(const apiserver::http_exchange& x, const answer& a) {
  auto fields = apiserver::answer_headers("application/json");
  fields.set("Cache-Control", "no-store"); // Answers may carry keys.
  if (a.code == 429 || a.code == 503) fields.set("Retry-After", "5");
  x.responder.respond(a.code, std::move(fields), a.body);
}

} // namespace troupe::actors::join
