#include "actors/cluster/assembly/access_defaults.hpp"
#include "actors/cluster/assembly/default_object_problem.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "policies/apiserver/authorization/default_roles.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace authorization = policies::authorization;
using action = authorization::repair::action;

constexpr auto call_timeout = caf::timespan{std::chrono::seconds(5)};
/// Until the informers show what was written, or a failed write is tried again.
constexpr auto compare_delay = caf::timespan{std::chrono::milliseconds(200)};
constexpr std::size_t open_max = 16;

const api::group_resource namespaces{"", "namespaces"};

api::group_resource type_of(const api::json::object& object) {
  auto kind = api::string_at(object, {"kind"});
  return {"rbac.authorization.k8s.io", kind == "ClusterRole"          ? "clusterroles"
                                       : kind == "ClusterRoleBinding" ? "clusterrolebindings"
                                       : kind == "Role"               ? "roles"
                                                                      : "rolebindings"};
}

const std::vector<api::group_resource>& types() {
  static const std::vector<api::group_resource> all{namespaces,
                                                    {"rbac.authorization.k8s.io", "clusterroles"},
                                                    {"rbac.authorization.k8s.io", "clusterrolebindings"},
                                                    {"rbac.authorization.k8s.io", "roles"},
                                                    {"rbac.authorization.k8s.io", "rolebindings"}};
  return all;
}

shared<apiserver::call> call_of(const api::group_resource& type, authorization::repair r, const api::object* present) {
  auto who = apiserver::admin();
  apiserver::resource_path at{type.group, "v1", type.resource};
  if (r.what == action::create) return apiserver::create(who, at, std::move(r.body));
  if (r.what == action::update) return apiserver::update(who, at, std::move(r.body));
  api::json::object options{{"preconditions", api::json::object{{"uid", present->uid()}}}};
  return apiserver::remove(who, at, present->key(), std::move(options));
}

} // namespace

void access_defaults_state::changed(const informer::update& u) {
  informer::apply(tables[u.type], u);
  if (writes.empty() && open == 0 && !compare_timer.is_pending()) compare();
}

void access_defaults_state::compare() {
  if (!api || tables.size() < types().size()) return;
  for (auto* ns : {"kube-system", "kube-public"})
    if (!tables[namespaces].find({"", ns})) return;
  stage = 0;
  for (auto& expected : authorization::default_objects()) {
    auto type = type_of(expected);
    api::object_key key{std::string(api::string_at(expected, {"metadata", "namespace"})),
                        std::string(api::string_at(expected, {"metadata", "name"}))};
    auto present = tables[type].find(key);
    auto repair = authorization::reconcile(expected, present.get());
    if (repair.what == action::none) continue;
    int when = !expected.contains("roleRef") ? 0 : key.name != "cluster-admin" ? 1 : 2;
    writes.push_back({when, call_of(type, std::move(repair), present.get())});
  }
  if (writes.empty()) return self->quit();
  spdlog::info("access_defaults: writing count={}", writes.size());
  next();
}

void access_defaults_state::next() {
  if (!api) writes.clear();
  while (!writes.empty() && open < open_max) {
    if (writes.front().stage != stage && open > 0) return;
    stage = writes.front().stage;
    auto call = std::move(writes.front().call);
    writes.pop_front();
    ++open;
    apiserver::client(self->core(), api, call_timeout).execute(call)
      .then(
        [this](const shared<apiserver::reply>& r) {
          // Another control-plane node does the same; who was slower looks again.
          answered(r->ok() || r->code == 409 ? std::string_view() : r->message());
        },
        [this](caf::error& e) { answered(text_of(e)); });
  }
  if (writes.empty() && open == 0) compare_timer.start(compare_delay);
}

void access_defaults_state::answered(std::string_view failure) {
  --open;
  if (!failure.empty()) {
    spdlog::warn("access_defaults: write_failed error=\"{}\"", failure);
    default_object_failed(*self, "clusterroles", failure);
    writes.clear(); // Later stages build on this one.
  }
  next();
}

namespace {

api::json::object describe(const access_defaults_state& s) {
  return {{"apiServer", bool(s.api)},
          {"types", listed(types(), [&](auto& t) {
             return api::json::object{{"type", t.text()}, {"known", s.tables.contains(t)}};
           })},
          {"stage", s.stage},
          {"writesWaiting", s.writes.size()},
          {"underWay", s.open},
          {"waitsToCompare", s.compare_timer.is_pending()}};
}

} // namespace

access_defaults_actor::behavior_type access_defaults(access_defaults_state::self_pointer self,
                                                     directory::directory_actor directory) {
  const dependencies needs(self, directory);
  needs.bind(roles::api_server, self->state.api, [&s = self->state] {
    if (s.api && s.writes.empty() && s.open == 0 && !s.compare_timer.is_pending()) s.compare();
  });
  for (auto& type : types())
    needs.follow(type.text());
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

} // namespace troupe::actors::cluster
