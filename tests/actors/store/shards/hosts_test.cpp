#include "actors/store/interface/transport.hpp"
#include "actors/store/member/autopilot.hpp"
#include "tests/actors/store/shards/scene.hpp"

// Several hosts in one actor system, each with its own directory.
namespace troupe::actors::shards {
namespace {

using namespace std::chrono_literals;
using policies::cluster::component;
using policies::cluster::node_ids;
using directories = std::map<std::uint64_t, directory::directory_actor>;

template <class T> T received(const std::optional<T>& response) {
  if (!response) throw std::runtime_error("the request got no response");
  return *response;
}

/// Offers the store members of one host to the others, as links do.
caf::behavior member_exporter(caf::event_based_actor* self, std::uint64_t node, const directories& all) {
  self->send(all.at(node), directory::watch_own_atom::value, caf::actor_cast<caf::actor>(self));
  return {[=](offer_atom, const std::string& role, const caf::strong_actor_ptr& provider) {
    for (const auto& [id, other] : all)
      if (id != node && role.find("/member/") != std::string::npos)
        actors::notify(other, offer_atom::value, role, provider, node);
  }};
}

caf::behavior settable_membership(caf::event_based_actor*, shared<node_list> first) {
  const auto nodes = std::make_shared<shared<node_list>>(std::move(first));
  const auto subscribers = std::make_shared<std::vector<caf::actor>>();
  return {[=](watch_atom, const caf::actor& subscriber) {
            subscribers->push_back(subscriber);
            actors::notify(subscriber, nodes_atom::value, *nodes);
          },
          [=](nodes_atom, const shared<node_list>& next) {
            *nodes = next;
            for (const auto& each : *subscribers)
              actors::notify(each, nodes_atom::value, next);
          }};
}

/// The nodes 1 to 3 have the store. Node 4 has only an API server, and uses the fixture's directory.
struct hosts_test : actor_fixture {
  static constexpr std::uint64_t api_host = 4;

  hosts_test() {
    for (std::uint64_t id = 1; id <= api_host; ++id) {
      records.push_back({.id = id, .name = std::to_string(id)});
      records.back().place({id == api_host ? component::apiserver : component::store});
      dirs[id] = id == api_host ? dir : directory::directory_actor(own(sys.spawn(directory::directory)));
    }
    membership = own(sys.spawn(settable_membership, share(node_list(records))));
    for (const auto& [id, each] : dirs)
      start_host(id);
    shard = firsts.at(1);
    pass(3s);
  }
  ~hosts_test() override {
    for (const auto& keeper : keepers)
      caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
    run();
  }

  void start_host(std::uint64_t id) {
    const auto& local = dirs.at(id);
    const auto offer = [&](const std::string& role, const auto& provider) {
      actors::notify(local, offer_atom::value, role, caf::actor_cast<caf::strong_actor_ptr>(provider));
    };
    own(sys.spawn(member_exporter, id, dirs));
    offer("membership", membership);
    shards_config config{.has_store = id != api_host};
    config.store.self = id;
    config.store.join = id != 1;
    config.store.patience = 2s;
    keepers.push_back(own(sys.spawn(shards, env, local, config)));
    if (id == api_host) return;
    const auto carrier = caf::actor_cast<store::peer_actor>(own(sys.spawn(store::transport, local, 0U)));
    const store::store_dependencies with{env, store::open_shard(config.store).value(), carrier};
    firsts[id] = own(sys.spawn(store::store, with, config.store));
    offer("store/0", firsts[id]);
    offer(roles::store_member(0, id).name(), firsts[id]);
    own(sys.spawn(store::autopilot, local, store::autopilot_settings{.member = id}));
    own(sys.spawn(mover, local, mover_config{}));
  }

  caf::actor member(std::uint32_t id) {
    return caf::actor_cast<caf::actor>(
        received(ask<caf::strong_actor_ptr>(dir, lookup_atom::value, roles::store_shard(id).name())));
  }
  store::store_status status(std::uint32_t id) {
    return received(ask<store::store_status>(member(id), status_atom::value));
  }
  node_ids member_nodes(std::uint32_t id) {
    node_ids out;
    for (const auto& each : status(id).members)
      out.insert(policies::cluster::node_of(each.id));
    return out;
  }
  /// Returns the nodes on which a member of shard 1 runs.
  node_ids running_nodes() {
    node_ids out;
    const auto found = received(ask<directory::provider_list>(dir, list_atom::value, std::string("store/1/member/")));
    for (const auto& each : found.items)
      out.insert(each.node);
    return out;
  }
  void change_map(const std::function<shard_map(shard_map)>& change) {
    const auto found = received(ask<shared<store::mvcc::range_response>>(shard, list_atom::value, share(map_range())));
    const auto stored = stored_map_in(*found).value();
    commit(map_update(change(stored.map), stored.revision));
  }
  /// Sends a request, and lets time pass until the response arrives.
  template <class Response, class... Ts> std::optional<Response> await(const caf::actor& to, Ts... fields) {
    auto out = ask<Response>(to, std::move(fields)...);
    for (int i = 0; i < 100 && !out && !error; ++i) {
      pass(10ms);
      self->receive([&](Response& r) { out = r; }, [&](caf::error& e) { error = e; }, caf::after(0ms) >> [] {});
    }
    return out;
  }
  /// Writes to shard 1 through the API host for a while. Every write must succeed.
  void write_for(caf::timespan duration) {
    for (caf::timespan gone{0}; gone < duration; gone += 100ms) {
      store::mvcc::txn_request txn;
      txn.success.emplace_back(
          store::mvcc::put_request{.key = "k" + std::to_string(++written), .value = store::mvcc::make_bytes("v")});
      ASSERT_TRUE(await<shared<store::mvcc::txn_response>>(member(1), write_atom::value, share(std::move(txn))))
          << "write " << written << ": " << text_of(error);
      pass(100ms);
    }
  }
  void check_moves(bool in_memory) {
    change_map([=](shard_map map) {
      map = in_memory ? with_volatile_shard(std::move(map)) : with_shard(std::move(map), 1);
      map.shards.back().hosts = {1};
      return map;
    });
    pass(2s);
    EXPECT_EQ(running_nodes(), node_ids{1});
    for (const auto& hosts : {node_ids{2, 3}, node_ids{}, node_ids{1}}) {
      change_map([&](shard_map map) { return with_hosts(std::move(map), 1, hosts).value(); });
      write_for(8s);
      const auto expected = hosts.empty() ? node_ids{1, 2, 3} : hosts;
      EXPECT_EQ(member_nodes(1), expected);
      EXPECT_EQ(running_nodes(), expected);
    }
    store::mvcc::range_request count{.keys = store::mvcc::key_range::prefix("k"), .count_only = true};
    const auto found = await<shared<store::mvcc::range_response>>(member(1), list_atom::value, share(std::move(count)));
    EXPECT_EQ(received(found)->count, written);
  }

  node_list records;
  directories dirs;
  caf::actor membership;
  std::vector<shards_actor> keepers;
  std::map<std::uint64_t, store::shard_actor> firsts; ///< The members of shard 0
  std::int64_t written = 0;
};

TEST_F(hosts_test, an_api_host_leaves_a_member_that_has_no_leader) {
  EXPECT_EQ(member_nodes(0), (node_ids{1, 2, 3}));
  const auto cut_off = status(0).self;
  for (std::uint64_t other = 1; other < api_host; ++other) {
    actors::notify(dirs.at(other), remove_atom::value, cut_off);
    actors::notify(dirs.at(cut_off), remove_atom::value, other);
  }
  pass(4s);
  EXPECT_NE(status(0).self, cut_off);
  EXPECT_TRUE(await<store::mvcc::revision>(member(0), read_atom::value));
}

TEST_F(hosts_test, an_api_host_has_the_next_member_at_once) {
  const auto lost = status(0).self;
  caf::anon_send_exit(firsts.at(lost), caf::exit_reason::kill);
  run();
  EXPECT_NE(status(0).self, lost);
}

TEST_F(hosts_test, a_shard_moves_between_hosts_without_a_failed_write) { check_moves(false); }

TEST_F(hosts_test, a_volatile_shard_moves_without_a_reset) { check_moves(true); }

TEST_F(hosts_test, a_node_that_has_lost_the_store_is_a_learner_until_its_member_stops) {
  records[2].place({component::apiserver});
  actors::notify(membership, nodes_atom::value, share(node_list(records)));
  pass(2s);
  for (const auto& each : status(0).members)
    EXPECT_EQ(each.voter, each.id == 1);
  EXPECT_EQ(member_nodes(0), (node_ids{1, 2, 3}));
  caf::anon_send_exit(firsts.at(3), caf::exit_reason::kill);
  pass(2s);
  EXPECT_EQ(member_nodes(0), (node_ids{1, 2}));
}

} // namespace
} // namespace troupe::actors::shards
