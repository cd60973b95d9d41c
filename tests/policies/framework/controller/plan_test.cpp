#include "policies/framework/controller/plan.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

TEST(plan, slow_start_doubles_the_batches) {
  std::vector<step> steps(10);
  std::vector<std::size_t> sizes;
  for (auto& b : slow_start(std::move(steps))) sizes.push_back(b.size());
  EXPECT_EQ(sizes, (std::vector<std::size_t>{1, 2, 4, 3}));
  EXPECT_TRUE(slow_start({}).empty());
}

TEST(plan, a_long_batch_is_cut) {
  plan p;
  p.then(batch(2 * steps_together_max + 1));
  ASSERT_EQ(p.batches.size(), 3u);
  EXPECT_EQ(p.batches[1].size(), steps_together_max);
  EXPECT_EQ(p.batches[2].size(), 1u);
}

TEST(plan, the_sooner_of_two_times_counts) {
  plan p;
  p.look_again_after(std::chrono::seconds(3));
  p.look_again_after(std::chrono::seconds(5));
  EXPECT_EQ(p.requeue_after, std::chrono::seconds(3));
  EXPECT_TRUE(p.idle());
  p.then(batch{});
  EXPECT_TRUE(p.idle());
}

TEST(plan, steps_know_their_object) {
  auto o = object("{'metadata':{'name':'a','namespace':'n','uid':'u'}}");
  auto s = remove({"", "pods"}, *o);
  EXPECT_EQ(s.key.text(), "n/a");
  EXPECT_EQ(s.uid, "u");
  EXPECT_EQ(update({"", "pods"}, editable(*o), "status").key.text(), "n/a");
}

TEST(plan, the_size_of_a_document_limits_its_copies) {
  const auto copies = [](std::size_t bytes) { return copies_per_plan({{"data", std::string(bytes, 'x')}}); };
  EXPECT_EQ(copies(100), 500U);
  EXPECT_EQ(copies(100'000), 10U);
  EXPECT_EQ(copies(2'000'000), 1U);
}

TEST(plan, deleting_many_objects_reads_each_a_bounded_number_of_times) {
  constexpr std::size_t objects = 1'000'000;
  std::size_t reads = 0;
  for (auto left = objects; left > 0; left -= std::min(left, deletions_per_plan(left))) reads += left;
  EXPECT_LT(reads, 40 * objects);
  EXPECT_EQ(deletions_per_plan(10'000), 500U);
}

} // namespace

} // namespace troupe::policies::controllers
