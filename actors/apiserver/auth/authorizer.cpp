#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/framework/base/error.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

void authorizer::follow(const dependencies& needs) {
  for (const auto& type : reference_view::types())
    needs.follow(type.text());
  for (const auto& type : access_view::types())
    needs.follow(type.text(), {},
                 [this, type](const informer::dated_informer_actor& provider) { rbac_informers_[type] = provider; });
}

bool authorizer::is_graph_stale() const {
  const auto& budget = *env_.config().env->memory();
  const auto is_suspended = [&budget](const auto& type) { return budget.is_suspended(type.text()); };
  return budget.has_suspended_types() && std::ranges::any_of(reference_view::types(), is_suspended);
}

api::result<void> authorizer::allow(const policies::authorization::attributes& wanted) const {
  auto ok = apiserver::authorize(wanted, rules());
  if (!ok && wanted.who.name.starts_with("system:node:") && is_graph_stale())
    return api::failure(api::service_unavailable("this server has too little memory to authorize nodes; retry later"));
  if (ok || rbac_.complete()) return ok;
  return api::failure(api::service_unavailable("RBAC rules are not loaded yet; retry in a moment"));
}

task<api::result<void>> authorizer::decide(const authorization::attributes& wanted, const user& who) {
  auto ok = allow(wanted);
  if (ok || !providers_.knows_rights() || !rbac_.complete()) co_return ok;
  const auto verdict = co_await providers_.authorize(wanted, who);
  if (verdict.outcome == authorization::decision::allow) co_return api::result<void>();
  if (verdict.reason.empty() || ok.error().code == 503) co_return ok;
  co_return api::failure(authorization::forbidden_status(wanted, verdict.reason));
}

task<> authorizer::await_current_rules() {
  std::vector<task<>> informers;
  informers.reserve(access_view::types().size());
  for (const auto& type : access_view::types())
    informers.push_back(await_informer(type));
  return when_all(std::move(informers));
}

// An informer sends its pending updates before it responds.
task<> authorizer::await_informer(const api::group_resource& type) {
  const auto source = rbac_informers_[type];
  if (!source) throw request_error(make_error(errc::unavailable, "the informer of " + type.text()));
  co_await informer::client(env_.core(), source, env_.config().read_timeout).wait_for_revision(-1);
}

} // namespace troupe::actors::apiserver
