#include "actors/framework/health/reporter.hpp"
#include "actors/framework/streams/interface.hpp"
#include "tests/actors/cluster/link/host.hpp"

namespace troupe::actors::link {
namespace {

const node_identity first{1, "a", true}, second{2, "b", true}, worker{3, "w", false};

TEST(links, control_plane_nodes_find_each_others_players) {
  host a(first), b(second);
  a.offer("store/0/member/1", spawn_doubler(a));
  b.offer("store/0/member/2", spawn_doubler(b));
  a.knows({a.record(), b.record()});
  b.knows({a.record(), b.record()});
  ASSERT_TRUE(a.finds("store/0/member/2"));
  ASSERT_TRUE(b.finds("store/0/member/1"));
  EXPECT_EQ(ask(a, a.find("store/0/member/2")), 42);
  EXPECT_EQ(ask(b, b.find("store/0/member/1")), 42);
  b.offer("kubelet/b", spawn_doubler(b));
  EXPECT_TRUE(a.finds("kubelet/b")) << "what is offered later is told, too";
}

TEST(links, what_a_node_offered_goes_with_it_and_comes_back_with_its_next_process) {
  host a(first);
  auto b = std::make_unique<host>(second);
  b->offer("kubelet/b", spawn_doubler(*b));
  a.knows({a.record(), b->record()});
  b->knows({a.record(), b->record()});
  ASSERT_TRUE(a.finds("kubelet/b"));
  ASSERT_TRUE(a.finds("node/2"));
  b.reset();
  EXPECT_TRUE(a.loses("kubelet/b"));
  EXPECT_TRUE(a.loses("node/2"));
  b = std::make_unique<host>(second);
  b->offer("kubelet/b", spawn_doubler(*b));
  b->knows({a.record(), b->record()});
  ASSERT_TRUE(a.finds("kubelet/b"));
  EXPECT_EQ(ask(a, a.find("kubelet/b")), 42);
}

TEST(links, only_living_actors_of_a_worker_count_as_proxies) {
  std::atomic<int> responses = 0;
  std::atomic<bool> is_closed = false;
  host a(first, {}, 0, 5s, 1min, {}, 64U << 10), w(worker); // The server allows 64 proxies.
  a.knows({a.record(), w.record()});
  w.knows({a.record(), w.record()});
  ASSERT_TRUE(w.finds("node/1"));
  const auto server = w.find("node/1", 10s);
  const auto client = [&](stateful<doubler_state>* self, bool stays) -> caf::behavior {
    const auto done = [&responses, self, stays] {
      ++responses;
      if (!stays) self->quit();
    };
    self->request(server, 20s, status_atom::value).then([done](bool) { done(); }, [done](caf::error&) { done(); });
    return {[](int) {}};
  };
  const auto start_clients = [&](int count, bool stays) {
    for (; count > 0 && !is_closed; --count) {
      const int before = responses;
      w.owned.push_back(w.sys.spawn(client, stays));
      ASSERT_TRUE(eventually([&] { return responses > before; }));
    }
  };
  server->attach_functor([&is_closed] { is_closed = true; });
  start_clients(200, false);
  EXPECT_FALSE(is_closed);
  start_clients(70, true);
  EXPECT_TRUE(eventually([&] { return is_closed.load(); }));
}

TEST(links, a_request_fails_as_soon_as_the_host_of_its_receiver_is_lost) {
  std::atomic<bool> received = false, timed_out = false;
  host a(first);
  auto b = std::make_unique<host>(second);
  const auto never_responds = [&](stateful<doubler_state>* self) -> caf::behavior {
    return {[&received, self](int) {
      received = true;
      return self->make_response_promise();
    }};
  };
  b->offer("kubelet/b", b->owned.emplace_back(b->sys.spawn(never_responds)));
  a.knows({a.record(), b->record()});
  b->knows({a.record(), b->record()});
  ASSERT_TRUE(a.finds("kubelet/b"));
  const auto requester = [&timed_out, remote = a.find("kubelet/b")](stateful<doubler_state>* self) -> caf::behavior {
    self->request(remote, 1h, 21).then([](int) {}, [&](caf::error& e) { timed_out = e == caf::sec::request_timeout; });
    return {[](int) {}};
  };
  a.owned.push_back(a.sys.spawn(requester));
  ASSERT_TRUE(eventually([&] { return received.load(); }));
  EXPECT_FALSE(timed_out);
  b.reset();
  EXPECT_TRUE(eventually([&] { return timed_out.load(); }));
}

TEST(links, a_node_that_returns_to_the_control_plane_is_dialed_again) {
  host w(worker);
  auto stopped = host(first).record();
  w.knows({stopped});
  stopped.control_plane = false;
  w.knows({stopped});
  ASSERT_TRUE(eventually([&] {
    bool failed = false;
    const caf::scoped_actor me(w.sys);
    me->request(w.minder, 20s, status_atom::value)
        .receive([&](const std::vector<link_view>& all) { failed = !all.at(0).error.empty(); }, [](caf::error&) {});
    return failed;
  }));
  host a(first);
  w.knows({a.record()});
  EXPECT_TRUE(w.finds("node/1"));
}

TEST(links, a_worker_sees_its_gate_and_nothing_else) {
  caf::actor api;
  host a(first, [&](caf::actor_system& system, const node_identity& who, const auto& offer) {
    EXPECT_EQ(who, worker);
    api = system.spawn(doubler);
    offer("apiserver", caf::actor_cast<caf::strong_actor_ptr>(api));
    return api;
  });
  a.offer("apiserver", spawn_doubler(a));
  a.offer("store/0", spawn_doubler(a));
  a.offer("store/0/member/1", spawn_doubler(a));
  {
    host w(worker);
    w.offer("kubelet/w", spawn_doubler(w));
    w.offer("informer/pods", spawn_doubler(w));
    w.knows({a.record()});
    ASSERT_TRUE(a.finds("kubelet/w"));
    EXPECT_FALSE(w.find("apiserver")) << "its components are not known yet";
    a.knows({a.record(), w.record()});
    ASSERT_TRUE(w.finds("apiserver"));
    EXPECT_EQ(w.find("apiserver").id(), api.id());
    EXPECT_EQ(ask(w, w.find("apiserver")), 42);
    EXPECT_FALSE(w.find("store/0"));
    EXPECT_FALSE(w.find("store/0/member/1"));
    EXPECT_EQ(ask(a, a.find("kubelet/w")), 42);
    EXPECT_FALSE(a.find("informer/pods"));
    w.offer("kubelet/a", spawn_doubler(w));
    w.offer("store/0/member/9", spawn_doubler(w));
    w.offer("inspector/3", spawn_doubler(w)); // Arrives behind the two that are refused.
    ASSERT_TRUE(a.finds("inspector/3"));
    EXPECT_FALSE(a.find("kubelet/a"));
    EXPECT_FALSE(a.find("store/0/member/9"));
  }
  EXPECT_TRUE(a.loses("kubelet/w"));
  EXPECT_TRUE(eventually([&] { return ask(a, api) == -1; })) << "the API ends with its link";
  api = nullptr;
}

TEST(links, a_host_provides_metrics_only_while_it_is_assigned_them) {
  using policies::cluster::component;
  host a(first), w(worker);
  auto server = a.record(), client = w.record();
  server.place(server.components());
  client.place({component::kubelet});
  w.offer("metrics", spawn_doubler(w));
  a.offer("store/0", spawn_doubler(a));
  a.knows({server, client});
  w.knows({server});
  ASSERT_TRUE(a.finds("node/3"));
  EXPECT_FALSE(a.find("metrics"));
  client.place({component::metrics, component::apiserver});
  a.knows({server, client});
  ASSERT_TRUE(a.finds("metrics"));
  EXPECT_FALSE(w.find("store/0")) << "its certificate is not that of a control-plane node yet";
  client.place({component::kubelet});
  a.knows({server, client});
  EXPECT_TRUE(a.loses("metrics"));
}

TEST(links, a_worker_learns_of_further_control_plane_nodes) {
  host a(first), b(second), w(worker);
  b.offer("node/2", spawn_doubler(b));
  a.knows({a.record(), b.record()});
  b.knows({a.record(), b.record()});
  w.knows({a.record()});
  EXPECT_TRUE(w.finds("node/2"));
}

TEST(links, a_copy_of_a_node_gets_no_link_while_the_original_responds) {
  host a(first), copy(worker);
  auto original = std::make_unique<host>(worker);
  original->knows({a.record()});
  ASSERT_TRUE(a.finds("node/3"));
  const auto linked = a.find("node/3");
  copy.knows({a.record()});
  ASSERT_TRUE(eventually([&] {
    return std::ranges::any_of(health::problems_of(a.sys),
                               [](const auto& each) { return each.reason == "NodeCloned" && each.count >= 3; });
  }));
  EXPECT_TRUE(a.find("node/3") == linked);
  EXPECT_FALSE(copy.find("node/1", 50ms));
  original.reset();
  EXPECT_TRUE(copy.finds("node/1"));
}

TEST(links, a_server_dials_the_peers_that_cannot_reach_it) {
  host a(first), b(second), w(worker);
  auto outdated = a.record();
  outdated.link_port = 0;
  b.knows({outdated, b.record()});
  w.knows({outdated, w.record()});
  a.knows({a.record(), b.record(), w.record()});
  EXPECT_TRUE(b.finds("node/1"));
  EXPECT_TRUE(w.finds("node/1"));
  EXPECT_TRUE(a.finds("node/3"));
}

TEST(links, a_restored_server_dials_a_worker_only_after_their_first_link) {
  host a(first);
  auto w = std::make_unique<host>(worker);
  auto restored = a.record(), unreachable = a.record();
  restored.lineage = 7;
  unreachable.link_port = 0;
  w->knows({unreachable});
  a.knows({restored, w->record()});
  EXPECT_FALSE(w->find("node/1", 2s));
  w->knows({a.record()});
  ASSERT_TRUE(w->finds("node/1"));
  w = std::make_unique<host>(worker);
  w->knows({unreachable});
  a.knows({restored, w->record()});
  EXPECT_TRUE(w->finds("node/1"));
}

TEST(links, crossed_and_misdirected_connections_are_not_taken_for_a_copy) {
  host a(first), b(second);
  auto stopped = b.record(); // Its former address now belongs to b.
  stopped.id = 4;
  stopped.name = "d";
  a.knows({a.record(), b.record(), stopped});
  b.knows({a.record(), b.record()});
  a.outside->dial("127.0.0.1", b.outside->port(), second.id);
  ASSERT_TRUE(a.finds("node/2"));
  const auto before = a.find("node/2", 10s);
  ASSERT_TRUE(eventually([&] {
    std::string reason;
    const caf::scoped_actor me(a.sys);
    me->request(a.minder, 20s, status_atom::value)
        .receive([&](const std::vector<link_view>& all) { reason = all.back().error; }, [](caf::error&) {});
    return reason == "a different node has that address";
  }));
  EXPECT_TRUE(a.find("node/2", 10s) == before);
  for (auto* each : {&a, &b})
    for (const auto& listed_one : health::problems_of(each->sys))
      EXPECT_FALSE(listed_one.reason == "NodeCloned");
}

TEST(links, a_removed_node_is_put_out) {
  host a(first), b(second);
  a.knows({a.record(), b.record()});
  b.knows({a.record(), b.record()});
  ASSERT_TRUE(a.finds("node/2"));
  auto removed = b.record();
  removed.removed = true;
  a.knows({a.record(), removed});
  EXPECT_TRUE(a.loses("node/2"));
  caf::scoped_actor me(a.sys);
  EXPECT_FALSE(a.find("node/2")) << "and stays out, though it knocks";
}

TEST(links, a_node_that_takes_itself_out_gets_the_answer) {
  host a(first), b(second);
  auto removed = b.record();
  removed.removed = true;
  auto remover = a.owned.emplace_back(a.sys.spawn([&](caf::event_based_actor* self) -> caf::behavior {
    return {[=, &a](int x) {
      auto answer = self->make_response_promise<int>();
      self->send(a.minder, nodes_atom::value, share(node_list{a.record(), removed}));
      // The links have heard of the removal before the answer leaves.
      self->request(a.minder, caf::infinite, status_atom::value)
          .then([=](const std::vector<link_view>&) mutable { answer.deliver(2 * x); });
      return answer;
    }};
  }));
  a.offer("store/0/member/1", remover);
  a.knows({a.record(), b.record()});
  b.knows({a.record(), b.record()});
  ASSERT_TRUE(b.finds("store/0/member/1"));
  EXPECT_EQ(ask(b, b.find("store/0/member/1")), 42);
  EXPECT_TRUE(a.loses("node/2"));
}

TEST(links, a_worker_sends_session_messages_to_its_caller_but_no_node_records) {
  std::atomic<int> session_messages = 0, record_lists = 0;
  host a(first), w(worker);
  const auto node_end = [](stateful<doubler_state>* self) -> caf::behavior {
    return {[self](open_atom, const caf::actor& caller) {
      self->send(caller, nodes_atom::value, share(node_list{}));
      self->send(caller, data_atom::value, streams::channel::out, std::string("text"));
      self->send(caller, credit_atom::value, std::uint32_t{1});
      self->send(caller, close_atom::value, streams::channel::status);
    }};
  };
  w.offer("kubelet/w", w.owned.emplace_back(w.sys.spawn(node_end)));
  w.knows({a.record()});
  ASSERT_TRUE(a.finds("kubelet/w"));
  const auto remote = a.find("kubelet/w", 20s);
  const auto caller_end = [&, remote](stateful<doubler_state>* self) -> caf::behavior {
    self->send(remote, open_atom::value, self->core().subscriber());
    return {[&](nodes_atom, const shared<node_list>&) { ++record_lists; },
            [&](data_atom, streams::channel, const std::string&) { ++session_messages; },
            [&](credit_atom, std::uint32_t) { ++session_messages; },
            [&](close_atom, streams::channel) { ++session_messages; }};
  };
  a.owned.push_back(a.sys.spawn(caller_end));
  EXPECT_TRUE(eventually([&] { return session_messages == 3; }));
  EXPECT_EQ(record_lists.load(), 0);
}

} // namespace
} // namespace troupe::actors::link
