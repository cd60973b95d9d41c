#include "actors/apiserver/auth/access.hpp"
#include "actors/apiserver/worker.hpp"
#include "net/http/target.hpp"
#include "policies/apiserver/authorization/product_path.hpp"

/// Who may do what: the view of roles and bindings, and what a worker asks it.
namespace troupe::actors::apiserver {

namespace {

constexpr std::string_view group = "rbac.authorization.k8s.io";

} // namespace

const std::vector<api::group_resource>& access_view::types() {
  static const std::vector<api::group_resource> all = [] {
    std::vector<api::group_resource> out;
    for (auto* resource : {"clusterroles", "clusterrolebindings", "roles", "rolebindings"})
      out.push_back({std::string(group), resource});
    return out;
  }();
  return all;
}

bool access_view::takes(const api::group_resource& type) { return type.group == group; }

void access_view::apply(const informer::update& update) {
  if (update.replace) roles.clear(update.type.resource);
  for (auto& c : update.changes) {
    if (c.after)
      roles.put(update.type.resource, *c.after);
    else if (c.before)
      roles.erase(update.type.resource, c.before->key());
  }
  known.insert(update.type);
}

api::result<void> worker_state::allow(const policies::authorization::attributes& wanted) const {
  auto ok = apiserver::authorize(wanted, rights());
  if (ok || access.complete()) return ok;
  return api::failure(api::service_unavailable("RBAC rules are not loaded yet; retry in a moment"));
}

void worker_state::decide(const authorization::attributes& wanted, const user& who,
                          const std::function<void(api::result<void>)>& then) {
  auto ok = allow(wanted);
  if (ok || !providers.knows_rights() || !access.complete()) return then(std::move(ok));
  providers.authorize(wanted, who, [=](const authorization::verdict& said) {
    if (said.outcome == authorization::decision::allow) return then({});
    then(said.reason.empty() ? ok : api::failure(authorization::forbidden_status(wanted, said.reason)));
  });
}

api::result<authorization::attributes> attributes_of_extension(const http_exchange& x, const user& who) {
  auto path = net::http::percent_decode(x.request.path);
  if (!path) return api::failure(api::bad_request("invalid URL escape in path"));
  policies::authorization::attributes wanted;
  wanted.who = {who.name, who.uid, who.groups};
  wanted.verb = policies::routing::verb_of(x.request.method, {}, false);
  wanted.path = policies::authorization::permission_path(*path);
  return wanted;
}

} // namespace troupe::actors::apiserver
