#pragma once
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/apiserver/node_api/references.hpp"
#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/framework/types/interface.hpp"
#include "policies/framework/grants.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::node_api {

using role_players = std::map<std::string, caf::strong_actor_ptr>;

/// The control plane's data path for the types that workers follow, and views of it.
class node_api_fixture : public actor_fixture {
public:
  const api::group_resource pods{"", "pods"}, secrets{"", "secrets"}, services{"", "services"};

  void start() {
    start_store();
    std::vector<api::group_resource> types;
    for (auto& grant : cache_grants(policies::cluster::worker_components, policies::schema::registry::builtin()))
      types.push_back(api::parse_group_resource(grant.type));
    types.insert(types.end(), {{"networking.k8s.io", "ingresses"}, {"networking.k8s.io", "ingressclasses"}});
    for (auto& type : types) {
      if (is_excerpt(type)) {
        auto maker = own(spawn_excerpts(*self.ptr(), dir, type));
        if (type == policies::ingress::served_type)
          actors::notify(maker, changed_atom::value,
                         actors::types::type_set{policies::schema::registry::shared_builtin()});
        continue;
      }
      start_cache(type);
      informer::informer_config followed;
      followed.type = type;
      informers[type.text()] = own(sys.spawn(informer::informer, followed, dir));
    }
    hub = own(sys.spawn(references, dir));
    run();
  }
  void start_cache(const api::group_resource& type) {
    watch_cache::watch_cache_config cache;
    cache.type = type;
    caches[type.text()] = own(sys.spawn(watch_cache::watch_cache, cache, dir));
  }
  void kill(caf::actor victim) {
    caf::anon_send_exit(victim, caf::exit_reason::kill);
    run();
  }
  /// A node API whose players are also found by `cache_of`.
  role_players open(const std::string& node, const node_api_config& config = {},
                    const std::string& components = "worker") {
    offered = std::make_shared<role_players>();
    const auto record = [to = std::weak_ptr(offered)](const std::string& role, const caf::strong_actor_ptr& player) {
      if (const auto roles = to.lock(); roles && player)
        (*roles)[role] = player;
      else if (roles)
        roles->erase(role);
    };
    provider = own(spawn_node_api(sys, dir, node, record, config));
    return assign(components);
  }
  /// Changes the components of the node that was opened last.
  role_players assign(const std::string& components) {
    actors::notify(provider, components_atom::value, components);
    run();
    return *offered;
  }
  static watch_cache::watch_cache_actor cache_of(const role_players& api, const std::string& type) {
    for (auto& [role, player] : api)
      if (role == "watch_cache/" + type) return caf::actor_cast<watch_cache::watch_cache_actor>(player);
    ADD_FAILURE() << "no role for " << type;
    return {};
  }
  static std::string on(const std::string& node, std::vector<std::string> used = {}) {
    std::string volumes;
    for (auto& s : used)
      volumes += (volumes.empty() ? "" : ",") + (R"({"name":"v","secret":{"secretName":")" + s + "\"}}");
    return R"({"spec":{"nodeName":")" + node + R"(","volumes":[)" + volumes + "]}}";
  }
  /// Names of a consistent list.
  std::optional<std::vector<std::string>> names(const watch_cache::watch_cache_actor& from) {
    auto found = ask<shared<watch_cache::list_result>>(from, list_atom::value, share(watch_cache::list_query{}));
    if (!found) return {};
    std::vector<std::string> out;
    for (auto& o : (*found)->items)
      out.push_back(o->key().text());
    return out;
  }

  std::map<std::string, informer::informer_actor> informers;
  std::map<std::string, watch_cache::watch_cache_actor> caches;
  references_actor hub;
  caf::actor provider;
  std::shared_ptr<role_players> offered;
  ~node_api_fixture() override {
    provider = nullptr;
    offered.reset();
    informers.clear();
    caches.clear();
    hub = nullptr;
  }
};

/// A worker's own directory, its informer of one type, and what a component there sees.
class worker {
public:
  worker(node_api_fixture& f, const api::group_resource& type, informer::informer_config config = {})
      : fixture_(f), type_(type) {
    directory_ = f.own(f.sys.spawn(directory::directory));
    config.type = type;
    informer_handle = f.own(f.sys.spawn(informer::informer, config, directory_));
    self_->send(informer_handle, watch_atom::value, caf::actor_cast<caf::actor>(self_), std::string{});
  }
  void connect(const role_players& api) {
    for (auto& [role, player] : api)
      actors::notify(directory_, offer_atom::value, role, player);
    receive();
  }
  void receive() {
    fixture_.run();
    bool more = true;
    while (more)
      self_->receive(
          [&](changed_atom, shared<informer::update>& u) {
            EXPECT_FALSE(u->replace && started_) << "a component keeps what it has";
            started_ = true;
            changes += u->changes.size();
            informer::apply(table, *u);
          },
          caf::after(std::chrono::milliseconds(0)) >> [&] { more = false; });
  }
  std::vector<std::string> names() {
    receive();
    std::vector<std::string> out;
    for (auto& object : table)
      out.push_back(object->key().text());
    return out;
  }

  informer::informer_actor informer_handle;
  api::object_table table;
  std::size_t changes = 0;

private:
  node_api_fixture& fixture_;
  api::group_resource type_;
  directory::directory_actor directory_;
  bool started_ = false;
  caf::scoped_actor self_{fixture_.sys};
};

using list = std::vector<std::string>;

} // namespace troupe::actors::node_api
