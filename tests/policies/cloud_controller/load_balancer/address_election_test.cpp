#include "policies/cloud_controller/load_balancer/announcements.hpp"
#include <gtest/gtest.h>
#include <random>

namespace troupe::policies::load_balancer {
namespace {

using namespace std::chrono_literals;

/// Nodes on one network, each of which wakes only when it has asked to or hears something.
struct segment {
  const services::any_ip address = services::parse_any_ip("192.0.2.9").value();
  std::map<std::uint64_t, address_election> nodes;
  std::set<std::uint64_t> unplugged;
  instant now = instant{} + 1h;
  std::mt19937 chance;
  unsigned loss_percent = 0;
  std::uint64_t announced_by = 0; ///< whom the neighbours know

  void stand(std::uint64_t node, std::optional<std::size_t> rank, bool alone = false) {
    nodes.try_emplace(node, node).first->second.stand({{address, {rank, alone}}}, now);
    turn(node);
  }
  void turn(std::uint64_t node) {
    auto step = nodes.at(node).turn(now);
    if (unplugged.contains(node)) return;
    if (!step.announced.empty()) announced_by = node;
    if (step.held.empty() && step.released.empty()) return;
    std::vector<std::uint64_t> hearers;
    for (auto& [other, election] : nodes)
      if (other != node && !unplugged.contains(other) && chance() % 100 >= loss_percent) hearers.push_back(other);
    for (auto other : hearers)
      nodes.at(other).heard(node, address, step.held.empty(), now);
    for (auto other : hearers)
      turn(other);
  }
  void pass(std::chrono::milliseconds time) {
    for (auto end = now + time; now < end;) {
      now += 10ms;
      for (auto& [node, election] : nodes)
        if (election.next().value_or(instant::max()) <= now) turn(node);
    }
  }
  [[nodiscard]] std::vector<std::uint64_t> holders() const {
    std::vector<std::uint64_t> out;
    for (auto& [node, election] : nodes)
      if (election.holds(address) && !unplugged.contains(node)) out.push_back(node);
    return out;
  }
  [[nodiscard]] bool only(std::uint64_t node) const { return holders() == std::vector{node} && announced_by == node; }
};

TEST(address_election_test, the_next_takes_over_from_a_dead_one_and_keeps_it) {
  segment lan;
  for (std::size_t rank : {0, 1, 999})
    lan.stand(rank + 1, rank);
  lan.pass(10s);
  EXPECT_TRUE(lan.only(1));
  lan.nodes.erase(1);
  lan.pass(1150ms);
  EXPECT_TRUE(lan.only(2));
  lan.nodes.erase(2);
  lan.pass(1410ms);
  EXPECT_TRUE(lan.only(1000));
  lan.stand(1, 0);
  lan.pass(10s);
  EXPECT_TRUE(lan.only(1000)) << "connections are not broken a second time";
}

TEST(address_election_test, who_must_not_hold_it_hands_over_at_once) {
  segment lan;
  lan.stand(1, 0, true);
  EXPECT_TRUE(lan.only(1));
  lan.stand(2, 0);
  lan.pass(2s);
  lan.stand(1, std::nullopt);
  lan.pass(10ms);
  EXPECT_TRUE(lan.only(2));
  EXPECT_FALSE(lan.nodes.at(1).next());
}

TEST(address_election_test, when_two_parts_of_a_network_meet_the_neighbours_learn_the_winner_at_once) {
  for (std::uint64_t away : {1, 2}) {
    segment lan;
    lan.unplugged.insert(away);
    lan.stand(1, 0);
    lan.stand(2, 1);
    lan.pass(10s);
    lan.unplugged.clear();
    lan.pass(300ms);
    EXPECT_TRUE(lan.only(score_of(1, lan.address) > score_of(2, lan.address) ? 1 : 2));
  }
}

TEST(address_election_test, a_process_that_stood_still_listens_before_it_takes) {
  segment lan;
  lan.stand(2, 0);
  lan.stand(1, 1);
  lan.pass(5s);
  lan.now += 5s;
  EXPECT_TRUE(lan.nodes.at(1).turn(lan.now).taken.empty());
}

TEST(address_election_test, after_any_trouble_one_holds_it_and_the_neighbours_know_which) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    segment lan;
    lan.chance.seed(seed);
    for (int round = 0; round < 10; ++round) {
      const std::uint64_t node = 1 + lan.chance() % 4;
      lan.loss_percent = static_cast<unsigned>(lan.chance() % 90);
      lan.stand(node, lan.chance() % 3); // Their views of the ranks differ.
      if (!lan.unplugged.erase(node)) lan.unplugged.insert(node);
      lan.pass(std::chrono::milliseconds(lan.chance() % 3000));
    }
    lan.unplugged.clear();
    lan.loss_percent = 0;
    lan.pass(32s);
    ASSERT_EQ(lan.holders().size(), 1u) << "seed " << seed;
    EXPECT_TRUE(lan.only(lan.holders().front())) << "seed " << seed;
  }
}

} // namespace
} // namespace troupe::policies::load_balancer
