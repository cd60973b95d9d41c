#include "actors/cluster/join/registrar.hpp"
#include "actors/cluster/join/http.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/transport.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::join {

namespace {

constexpr int attempts_max = 8;

} // namespace

answer refusal(const api::status& s) { return {s.code, api::json::serialize(s.document())}; }

answer refusal(const caf::error& e) {
  switch (code_of(e)) {
  case errc::overloaded:
    return refusal(api::too_many_requests(text_of(e)));
  case errc::storage_failed:
  case errc::invalid_argument:
    return refusal(api::internal_error(text_of(e)));
  // Whatever has happened, the same question may be asked again.
  default:
    return refusal(api::service_unavailable("the store did not respond: " + text_of(e)));
  }
}

std::int64_t registrar_state::now() const {
  return std::chrono::floor<std::chrono::seconds>(env->now()).time_since_epoch().count();
}

void registrar_state::ask(const question& q, std::function<void(answer)> done) {
  auto j = std::make_shared<job>();
  j->what = q;
  j->done = std::move(done);
  auto slash = q.path.find('/');
  auto what = q.path.substr(0, slash), item = slash == std::string::npos ? std::string() : q.path.substr(slash + 1);
  auto is = [&](std::string_view method, std::string_view path, bool named) {
    return q.method == method && what == path && named != item.empty();
  };
  if (is("GET", "ca", false)) return authority(j);
  if (is("POST", "join", false)) return join(j);
  if (is("POST", "renew", false)) return renew(j);
  if (what == "ca" || what == "join" || what == "renew") return j->done(refusal(apiserver::wrong_method()));
  // Here come only those that found no inspector: the node is about to end, or has just begun.
  if (what == "inspect" || what == "chaos")
    return j->done(
        refusal(api::service_unavailable("the inspector of this node is unavailable; try again, or use another node")));
  if (what != "tokens" && what != "nodes" && what != "store" && what != "components" && what != "keys")
    return j->done(refusal(api::unknown_resource()));
  if (!q.allowed) return j->done(refusal(q.allowed.error()));
  if (is("GET", "tokens", false)) return start(j, [this](auto& same, auto& all) { list_tokens(same, all); });
  if (is("POST", "tokens", false)) return create_token(j);
  if (is("DELETE", "tokens", true)) return delete_token(j, item);
  if (is("GET", "nodes", false)) return start(j, [this](auto& same, auto& all) { list_nodes(same, all); });
  if (is("DELETE", "nodes", true)) return remove_node(j, item);
  if (is("GET", "components", false)) return start(j, [this](auto& same, auto& all) { list_components(same, all); });
  if (is("POST", "components", false)) return change_components(j);
  if (is("GET", "keys", false) || is("POST", "keys", false)) return ask_keys(j);
  if (is("GET", "store", false)) {
    j->stale = true;
    return start(j, [this](auto& same, auto& all) { show_store(same, all); });
  }
  if (q.method == "POST" && q.path == "store/leader")
    return start(j, [this](auto& same, auto& all) { transfer_leadership(same, all); });
  if (q.method == "POST" && q.path == "store/voters")
    return start(j, [this](auto& same, auto& all) { want_voters(same, all); });
  if (q.method == "POST" && q.path == "store/check")
    return start(j, [this](auto& same, auto& all) { check_store(same, all); });
  if (q.path.starts_with("store/shards")) return ask_shards(j);
  if (q.path.starts_with("store/encryption")) return ask_encryption(j);
  j->done(refusal(apiserver::wrong_method()));
}

void registrar_state::start(const job_ptr& j, decision decide) {
  j->decide = std::move(decide);
  load(j);
}

void registrar_state::load(const job_ptr& j) {
  if (!store) return j->done(refusal(api::service_unavailable("the store is not ready")));
  if (++j->attempts > attempts_max)
    return j->done(refusal(api::service_unavailable("too many concurrent changes to the cluster; try again")));
  auto range = registry_range();
  range.linearizable = !j->stale;
  self->request(store, config.timeout, list_atom::value, share(std::move(range)))
      .then(
          [j](const shared<store::mvcc::range_response>& found) {
            auto decide = j->decide; // It may start the job anew, with another one.
            decide(j, read_registry(*found));
          },
          [=, this](caf::error& e) { explain(j, e); });
}

void registrar_state::commit(const job_ptr& j, store::mvcc::txn_request txn, std::function<void()> then) {
  if (!store) return j->done(refusal(api::service_unavailable("the store is not ready")));
  self->request(store, config.timeout, write_atom::value, share(std::move(txn)))
      .then(
          [=, this](const shared<store::mvcc::txn_response>& r) {
            if (r->succeeded) return then();
            load(j);
          },
          [=, this](caf::error& e) { explain(j, e); });
}

void registrar_state::later(caf::timespan delay, std::function<void()> what) {
  timers.emplace(++last_timer, std::move(what));
  self->delayed_send(self, delay, retry_atom::value, last_timer);
}

namespace {

api::json::object describe(const registrar_state& s) {
  return {{"store", bool(s.store)},
          {"shards", bool(s.shards)},
          {"apiServer", bool(s.api)},
          {"inspector", bool(s.inspector)},
          {"backup", bool(s.backup)},
          {"removalsAwaited", listed(s.removals, [](auto& each) { return each.first; })}};
}

} // namespace

registrar_actor::behavior_type registrar(registrar_state::self_pointer self, environment_ptr env,
                                         directory::directory_actor directory, registrar_config config,
                                         net::certificates::random_source random) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->state.random = std::move(random);
  self->state.directory = directory;
  const dependencies needs(self, directory);
  needs.bind("store/0", self->state.store);
  needs.bind(shards::shards_role, self->state.shards);
  needs.bind("apiserver", self->state.api);
  needs.bind("inspector", self->state.inspector);
  needs.bind("backup", self->state.backup);
  needs.subscribe("membership");
  needs.follow("nodes");
  self->send(directory, offer_atom::value, std::string(apiserver::extension_role),
             caf::actor_cast<caf::strong_actor_ptr>(self));
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& who) {
        auto& path = x->request.path;
        if (self->state.inspector &&
            (path.starts_with("/troupe/v1/inspect/") || path.starts_with("/troupe/v1/chaos/") ||
             path.starts_with("/troupe/v1/upgrade/")))
          return self->send(self->state.inspector, http_atom::value, x, who);
        if (self->state.backup && x->request.path == "/troupe/v1/store/snapshot")
          return self->send(self->state.backup, http_atom::value, x, who);
        auto q = question_of(*x);
        if (!q) return respond(*x, refusal(q.error()));
        self->state.ask(*q, [x](const answer& a) { respond(*x, a); });
      },
      [=](call_atom, const shared<question>& q) -> caf::result<shared<answer>> {
        auto promise = self->make_promise<shared<answer>>();
        self->state.ask(*q, [=](answer a) mutable { promise.deliver(share(std::move(a))); });
        return promise;
      },
      [=](nodes_atom, const shared<node_list>& nodes) {
        self->state.nodes_changed(nodes);
        if (self->state.config.removed) self->state.config.removed->set_members(*nodes);
      },
      [=](changed_atom, const shared<informer::update>& update) { self->state.nodes_changed(*update); },
      [=](remove_atom, const std::string& node) { self->state.remove_objects(node); },
      [=](retry_atom, std::uint64_t timer) {
        if (auto found = self->state.timers.extract(timer); !found.empty()) found.mapped()();
      },
  };
}

} // namespace troupe::actors::join
