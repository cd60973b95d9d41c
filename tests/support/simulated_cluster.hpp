#pragma once
#include "actors/cluster/assembly/host.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/kubelet/settings.hpp"
#include "tests/support/actor_fixture.hpp"

namespace troupe::actors::cluster {

using namespace std::chrono_literals;
namespace json = api::json;

/// A whole cluster in one thread under virtual time: every component, with the hollow runtime.
struct simulated_cluster : actor_fixture {
  void TestBody() override {}
  std::shared_ptr<apiserver::entrance> entry = std::make_shared<apiserver::entrance>();
  caf::actor root;
  apiserver::apiserver_actor api;
  bool ready = false;

  void start(std::uint32_t nodes_wanted) {
    cluster_config config;
    config.node_name = "n0";
    config.node_ip = "192.0.2.1";
    config.options.edit<runtime::runtime_options>().kind = runtime_kind::hollow;
    config.options.edit<kubelet::kubelet_options>().hollow_nodes = nodes_wanted - 1;
    config.options.edit<runtime::runtime_options>().hollow_delay_ms = 500;
    host_parts parts{.node = {env, dir, nullptr}};
    parts.store.replicas.storages = store::replica_directories("");
    ASSERT_TRUE(parts.store.replicas.storages(0)->open({}, /*create=*/true));
    parts.ready = [this] { ready = true; };
    parts.api.entry = entry;
    parts.authority_pem = "test";
    parts.api.context = std::make_shared<const apiserver::server_context>(
        apiserver::server_context{.env = env,
                                  .description = std::make_shared<policies::schema::description>("test"),
                                  .services = policies::strategy::service_network::parse(config.service_cidr).value(),
                                  .tokens = nullptr,
                                  .version_document = "{}",
                                  .metrics = nullptr});
    supervisor::supervisor_config top{"cluster", assemble(config, parts)};
    root = own(sys.spawn(supervisor::supervisor, std::move(top)));
    for (int i = 0; i < 200 && !ready; ++i)
      pass(50ms);
    ASSERT_TRUE(ready);
    auto found = ask<caf::strong_actor_ptr>(dir, lookup_atom::value, std::string("apiserver"));
    api = caf::actor_cast<apiserver::apiserver_actor>(found.value());
    pass(3s);
  }
  void stop() {
    actors::notify(root, stop_atom::value);
    pass(20s);
    entry->set({});
    api = nullptr;
    run();
  }
  apiserver::reply call(const apiserver::call_ptr& c) {
    apiserver::reply out;
    self->send(caf::actor_cast<caf::actor>(api), call_atom::value, c);
    for (int i = 0; i < 100; ++i) {
      run();
      bool got = false;
      self->receive(
          [&](shared<apiserver::reply>& r) {
            out = *r;
            got = true;
          },
          [&](caf::error& e) {
            ADD_FAILURE() << text_of(e);
            got = true;
          },
          caf::after(0ms) >> [] {});
      if (got) return out;
      pass(10ms);
    }
    ADD_FAILURE() << "no answer";
    return out;
  }
  std::vector<object_handle> list(const apiserver::resource_path& at) {
    return call(apiserver::list(apiserver::admin(), at)).items;
  }
};

} // namespace troupe::actors::cluster
