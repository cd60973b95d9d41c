#include "actors/cluster/backup/backup.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/client.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/interface/query.hpp"
#include <algorithm>
#include <caf/send.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::backup {

namespace {

/// No role gives this away: a backup has all secrets and the keys of the cluster, and a role for the paths of the store
/// is meant for people who look after it.
api::result<void> may_have_all(const apiserver::http_exchange& x, const apiserver::user& who) {
  if (!x.allowed) return x.allowed;
  if (std::find(who.groups.begin(), who.groups.end(), "system:masters") != who.groups.end()) return {};
  api::status s;
  s.code = 403;
  s.reason = "Forbidden";
  s.message = fmt::format("forbidden: User \"{}\" cannot get path \"{}\": backups require membership in "
                          "system:masters, which the admin kubeconfig has",
                          who.name, x.request.path);
  return api::failure(std::move(s));
}

} // namespace

void backup_state::serve(const apiserver::http_exchange_ptr& x, const apiserver::user& who) {
  auto to = config.answer(x);
  auto& r = x->request;
  auto allowed = may_have_all(*x, who);
  // As it came: what is decoded may hold line ends.
  if (!allowed || r.path.find("/operations/") == std::string::npos)
    spdlog::info("backup: audit user=\"{}\" verb={} path=\"{}{}{}\" allowed={}", net::http::percent_encode(who.name),
                 r.method, r.path, r.query.empty() ? "" : "?", r.query, allowed.has_value());
  if (!allowed) return to->refuse(allowed.error());
  if (volume_routes::serves(r.path)) return volumes.serve(*self, {env, directory, config.schedule, &self->core()}, *x);
  if (r.method != "GET") return to->refuse(apiserver::wrong_method());
  if (sessions.size() >= config.sessions_max)
    return to->refuse(api::too_many_requests(
        fmt::format("this node is already serving {} backups: wait for them to finish, or use another node",
                    sessions.size()),
        10));
  auto identity = config.identity;
  const auto options = net::http::parse_query(r.query);
  const policies::pipeline::query_map query(options.begin(), options.end());
  if (query.contains("keys") && !policies::pipeline::flag(query, "keys"))
    identity.authority_key = identity.service_account_key = {};
  auto c = config.session;
  c.about = policies::joining::encode(identity);
  auto made = spawn_blocking(*self, *env, session, env, directory, std::move(c), to);
  self->monitor(made);
  sessions.insert(std::move(made));
}

void backup_state::stop(caf::error why) {
  for (auto& s : sessions) caf::anon_send_exit(s, caf::exit_reason::user_shutdown);
  sessions.clear();
  self->quit(std::move(why));
}

namespace {

api::json::object describe(const backup_state& s) {
  return {{"sessions", listed(s.sessions, [](auto& each) { return each.id(); })},
          {"sessionsMax", s.config.sessions_max}};
}

} // namespace

backup_actor::behavior_type backup(backup_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, backup_config config) {
  self->state.env = std::move(env);
  self->state.config = std::move(config);
  self->state.directory = directory;
  self->set_down_handler([=](caf::down_msg& down) {
    std::erase_if(self->state.sessions, [&](auto& s) { return s.address() == down.source; });
  });
  self->set_exit_handler([=](caf::exit_msg& m) { self->state.stop(std::move(m.reason)); });
  directory::offer(directory, roles::backup_routes, self);
  tell_state(self, [self] { return describe(self->state); });
  return {[=](http_atom, const apiserver::http_exchange_ptr& x, const apiserver::user& who) {
    self->state.serve(x, who);
  }};
}

} // namespace troupe::actors::backup
