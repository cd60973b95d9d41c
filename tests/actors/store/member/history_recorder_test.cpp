#include "policies/store/interface/history_chain.hpp"
#include "tests/actors/store/member/fixture.hpp"

namespace troupe::actors::store::test {
namespace {

struct history_recorder_test : store_test {
  /// Starts another actor on the same files, which elects itself in a new term.
  void restart() {
    stop();
    shard = system.spawn(store, store_dependencies{environment_, files, {}}, settings);
    settle();
  }
  policies::cluster::history_chain chain() {
    return policies::cluster::history_chain::decode(list(key).substr(key.size() + 1)).value();
  }
  policies::cluster::history_position position() {
    const auto now = status();
    return chain().position_of(now.term, now.applied_index).value();
  }

  const std::string key{policies::cluster::history_chain_key};
};

TEST_F(history_recorder_test, a_store_without_the_key_writes_nothing) {
  const auto revision = put("a", "1");
  restart();
  pass(1s);
  EXPECT_EQ(status().revision, revision);
}

TEST_F(history_recorder_test, each_leader_records_once_where_its_predecessor_ended) {
  put(key, policies::cluster::history_chain().encode());
  const auto revision = put("a", "1");
  const auto last = position();
  restart();
  pass(1s);
  EXPECT_EQ(status().revision, revision + 1);
  EXPECT_NE(position().history, last.history);
  EXPECT_TRUE(chain().contains(last, status().applied_index));
  EXPECT_FALSE(chain().contains({last.history, last.index + 1}, status().applied_index));
}

TEST_F(history_recorder_test, a_damaged_chain_is_replaced) {
  put(key, "damaged");
  EXPECT_TRUE(chain().contains(position(), status().applied_index));
}

} // namespace
} // namespace troupe::actors::store::test
