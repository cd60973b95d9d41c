#include "actors/apiserver/auth/authorizer.hpp"
#include "actors/framework/base/error.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::apiserver {

void authorizer::follow(const dependencies& needs) {
  for (const auto& type : reference_view::types())
    needs.follow(type.text());
  for (const auto& type : access_view::types())
    needs.follow(type.text(), {}, [this, type](const caf::strong_actor_ptr& provider) {
      rbac_informers_[type] = caf::actor_cast<informer::dated_informer_actor>(provider);
    });
}

api::result<void> authorizer::allow(const policies::authorization::attributes& wanted) const {
  auto ok = apiserver::authorize(wanted, rules());
  if (ok || rbac_.complete()) return ok;
  return api::failure(api::service_unavailable("RBAC rules are not loaded yet; retry in a moment"));
}

void authorizer::decide(const authorization::attributes& wanted, const user& who,
                        const std::function<void(api::result<void>)>& then) {
  auto ok = allow(wanted);
  if (ok || !providers_.knows_rights() || !rbac_.complete()) return then(std::move(ok));
  providers_.authorize(wanted, who, [=](const authorization::verdict& verdict) {
    if (verdict.outcome == authorization::decision::allow) return then({});
    then(verdict.reason.empty() ? ok : api::failure(authorization::forbidden_status(wanted, verdict.reason)));
  });
}

// An informer sends its pending updates before it responds.
void authorizer::await_current_rules(const std::function<void(const caf::error&)>& then) {
  auto pending = std::make_shared<std::size_t>(access_view::types().size());
  auto failure = std::make_shared<caf::error>();
  auto count_down = [=](const caf::error& error) {
    if (error) *failure = error;
    if (--*pending == 0) then(*failure);
  };
  for (const auto& type : access_view::types()) {
    if (const auto& source = rbac_informers_[type])
      env_.self()
          ->request(source, env_.config().read_timeout, read_atom::value, std::int64_t{-1})
          .then([=](std::int64_t) { count_down({}); }, count_down);
    else
      count_down(make_error(errc::unavailable, "the informer of " + type.text()));
  }
}

} // namespace troupe::actors::apiserver
