#include "policies/framework/invariant.hpp"
#include "policies/volumes/move_coordinator.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

// `tests/actors/volumes/model` runs random moves with faults.
struct move_coordinator_test : testing::Test {
  move_coordinator_test() {
    api::json::object body;
    api::set_at(body, {"spec", "csi", "driver"}, api::json::string(volumes::local_provisioner));
    volumes::set_node(body, *node("n1"));
    volume = api::object::make(std::move(body));
  }
  static api::object_ptr node(const char* name) {
    api::json::object body;
    api::set_at(body, {"metadata", "name"}, name);
    return api::object::make(std::move(body));
  }
  void write() { volume = api::object::make(move.update(*volume).value().value()); }
  void run_controller(volumes::volume_move::stage phase) {
    auto record = volumes::move_of(*volume).value();
    record.phase = phase;
    record.deadline = 1;
    auto body = volume->body();
    volumes::set_move(body, record);
    volume = api::object::make(std::move(body));
  }
  void run_until_commit() {
    move.completed();
    write();
    move.completed();
    run_controller(volumes::volume_move::stage::copying);
    move.observed(volume);
    move.completed();
    move.copied({});
    write();
    move.completed();
    move.source_responded(false);
    EXPECT_EQ(move.awaited(), "the source node to unmount the volume");
    move.source_responded(true);
    move.copied({});
    EXPECT_EQ(move.step(), move_step::commit);
  }
  /// Returns the error for the user.
  std::string end_after_failure() {
    move.failed("no response");
    EXPECT_FALSE(move.update(*volume).value()) << "a decided move was rolled back";
    move.completed();
    move.observed(volume);
    move.released(true);
    move.observed(nullptr);
    EXPECT_EQ(move.step(), move_step::done);
    return move.outcome() ? "" : move.outcome().error().message();
  }

  move_coordinator move{{"1f", "n1", "n2", {"v"}}, node("n2")};
  api::object_ptr volume;
};

TEST_F(move_coordinator_test, a_commit_whose_response_was_lost_is_a_success) {
  run_until_commit();
  write();
  EXPECT_EQ(end_after_failure(), "");
}

TEST_F(move_coordinator_test, a_move_that_the_controller_has_rolled_back_cannot_commit) {
  run_until_commit();
  run_controller(volumes::volume_move::stage::activating);
  EXPECT_FALSE(move.update(*volume));
  EXPECT_FALSE(move.renewal(*volume));
  EXPECT_EQ(end_after_failure(), "no response. The data stays on node n1");
}

TEST_F(move_coordinator_test, a_cancellation_rolls_back_only_before_the_commit) {
  run_until_commit();
  auto early = move;
  early.canceled();
  EXPECT_EQ(early.step(), move_step::roll_back);
  EXPECT_TRUE(early.update(*volume).value());
  write();
  EXPECT_FALSE(early.update(*volume).value());
  move.completed();
  move.canceled();
  EXPECT_EQ(move.step(), move_step::read_outcome);
}

TEST_F(move_coordinator_test, a_failed_preparation_needs_no_rollback) {
  move.failed("no space");
  EXPECT_EQ(move.step(), move_step::done);
  EXPECT_EQ(move.outcome().error().message(), "no space");
}

TEST_F(move_coordinator_test, the_result_of_another_step_violates_an_invariant) {
  EXPECT_THROW(move.source_responded(true), invariant_violation);
  EXPECT_TRUE(violation_record::take());
}

} // namespace
} // namespace troupe::policies::cluster
