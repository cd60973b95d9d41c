#include "actors/cluster/link/gateway.hpp"
#include "tests/actors/cluster/link/host.hpp"
#include <mutex>

namespace troupe::actors::link {
namespace {

using policies::health::fitness_notice;
using policies::health::notice_kind;
using policies::health::notice_set;

/// A host with real links, and a subscriber to its notices.
class notice_host : public host {
public:
  explicit notice_host(const node_identity& who) : host(who) {
    EXPECT_TRUE(finds(roles::fitness_notices.name()));
    const auto subscriber = owned.emplace_back(sys.spawn([seen = seen_](stateful<subscriber_state>*) {
      return caf::behavior{[seen](health::notice_atom, const health::notice_change& change, const std::string&) {
        const std::scoped_lock lock(seen->mutex);
        if (change.is_active)
          seen->notices.insert(change.notice);
        else
          seen->notices.erase(change.notice);
      }};
    }));
    actors::notify(find(roles::fitness_notices.name()), watch_atom::value, subscriber);
  }
  void publish(const notice_set& own) {
    actors::notify(find(roles::fitness_notices.name()), health::own_notices_atom::value, share(own));
  }
  bool sees(const notice_set& expected) {
    return eventually([&] {
      const std::scoped_lock lock(seen_->mutex);
      return seen_->notices == expected;
    });
  }

private:
  struct subscriber_state {
    static inline const char* name = "notice_subscriber";
  };
  struct seen_notices {
    std::mutex mutex;
    notice_set notices;
  };
  std::shared_ptr<seen_notices> seen_ = std::make_shared<seen_notices>();
};

const fitness_notice server_reports{1, notice_kind::reporting}, worker_reports{2, notice_kind::reporting};

TEST(notice_exchange, new_hosts_send_messages_that_end_with_the_link) {
  notice_host server({1, "a", true});
  std::optional<notice_host> worker(node_identity{2, "w", false});
  const fitness_notice cut{1, notice_kind::cut, 3}, impaired{2, notice_kind::impaired};
  server.publish({server_reports, cut});
  worker->publish({worker_reports});
  server.knows({server.record(), worker->record()});
  worker->knows({server.record(), worker->record()});
  EXPECT_TRUE(server.sees({server_reports, cut, worker_reports}));
  EXPECT_TRUE(worker->sees({server_reports, cut, worker_reports}));

  server.publish({server_reports});
  worker->publish({worker_reports, impaired});
  EXPECT_TRUE(server.sees({server_reports, worker_reports, impaired}));
  EXPECT_TRUE(worker->sees({server_reports, worker_reports, impaired}));
  worker.reset();
  EXPECT_TRUE(server.sees({server_reports}));
}

TEST(notice_exchange, a_worker_keeps_its_notices_about_other_nodes_to_itself) {
  notice_host worker({2, "w", false});
  const fitness_notice observed{1, notice_kind::restarting};
  worker.publish({observed, worker_reports});
  EXPECT_TRUE(worker.sees({observed, worker_reports}));
  const caf::scoped_actor server(worker.sys);
  const auto both_ends = caf::actor_cast<caf::actor>(server);
  actors::notify(worker.find(roles::fitness_notices.name()), open_atom::value, notice_route{both_ends, both_ends});
  // Notices are sent in the order of their nodes.
  server->receive(
      [](health::notice_atom, const health::notice_change& first) { EXPECT_EQ(first.notice, worker_reports); },
      caf::after(60s) >> [] { ADD_FAILURE() << "no notice was sent"; });
}

TEST(notice_exchange, an_older_peer_sends_and_receives_roles) {
  notice_host server({1, "a", true});
  server.publish({server_reports});
  const auto exchange = caf::actor_cast<notice_exchange_actor>(server.find(roles::fitness_notices.name()));
  const auto own_end = any_actor(server.sys.spawn(gateway, 1, server.self, node_identity{2, "w", false}, server.minder,
                                                  exchange, notice_format::messages, server.dir))
                           .handle();
  server.owned.push_back(own_end);
  const caf::scoped_actor older(server.sys);
  const auto next_offer = [&older] {
    std::string out = "no offer";
    older->receive([&out](offer_atom, const std::string& role,
                          const caf::strong_actor_ptr& provider) { out = (provider ? "+" : "-") + role; },
                   caf::after(60s) >> [] {});
    return out;
  };
  const auto provider = caf::actor_cast<caf::strong_actor_ptr>(older);
  older->send(own_end, offer_atom::value, std::string("fitness/1/impaired"), provider);
  older->send(own_end, health::notice_atom::value, health::notice_change{{1, notice_kind::no_quorum}, true});
  older->send(own_end, offer_atom::value, std::string("fitness/2/reporting"), provider);
  EXPECT_TRUE(server.sees({server_reports, worker_reports})) << "a worker cannot accuse the server";
  EXPECT_EQ(next_offer(), "+fitness/1/reporting");
  server.publish({{1, notice_kind::disk_low}});
  EXPECT_EQ(next_offer(), "+fitness/1/disk-low");
  EXPECT_EQ(next_offer(), "-fitness/1/reporting");
  older->send(own_end, offer_atom::value, std::string("fitness/2/reporting"), caf::strong_actor_ptr());
  EXPECT_TRUE(server.sees({{1, notice_kind::disk_low}}));
}

} // namespace
} // namespace troupe::actors::link
