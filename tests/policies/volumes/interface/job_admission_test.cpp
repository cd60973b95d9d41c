#include "policies/volumes/interface/job_admission.hpp"
#include <algorithm>
#include <gtest/gtest.h>
#include <random>
#include <set>

namespace troupe::policies::cluster {
namespace {

struct job_admission_test : testing::Test {
  using positions = std::vector<std::size_t>;
  using seconds = std::chrono::seconds;

  void add(job_class kind, const char* ns, const char* claim, job_phase phase, int elapsed = 0, int longest_run = 0) {
    queue.push_back({{kind, ns, {claim}}, phase, seconds(elapsed), seconds(longest_run)});
  }
  [[nodiscard]] job_admission admit() const { return admit_jobs(queue, 2); }

  std::vector<queued_job> queue;
};

TEST_F(job_admission_test, a_namespace_runs_one_job_beside_those_of_others) {
  add(job_class::regular, "lab", "a", job_phase::running, 3600);
  add(job_class::regular, "lab", "b", job_phase::waiting, 60);
  add(job_class::regular, "shop", "a", job_phase::waiting);
  EXPECT_EQ(admit().start, positions{2});
  EXPECT_EQ(admit().yield, positions{});
}

TEST_F(job_admission_test, a_restore_needs_no_regular_slot) {
  add(job_class::regular, "lab", "a", job_phase::running);
  add(job_class::regular, "shop", "a", job_phase::running);
  add(job_class::restore, "shop", "b", job_phase::waiting);
  EXPECT_EQ(admit().start, positions{2});
  EXPECT_EQ(admit().yield, positions{});
}

TEST_F(job_admission_test, a_backup_yields_to_a_restore_of_its_pvc_and_then_waits_for_it) {
  add(job_class::regular, "shop", "a", job_phase::running);
  add(job_class::restore, "shop", "a", job_phase::waiting);
  EXPECT_EQ(admit().yield, positions{0});
  queue[0].phase = job_phase::stopping;
  EXPECT_TRUE(admit().start.empty() && admit().yield.empty());
  queue[0].phase = job_phase::stopped;
  EXPECT_EQ(admit().start, positions{1});
  queue[0] = {queue[0].scope, job_phase::waiting, seconds(60)};
  EXPECT_EQ(admit().start, positions{1});
}

TEST_F(job_admission_test, no_job_yields_to_a_restore_that_cannot_start) {
  add(job_class::regular, "shop", "a", job_phase::running);
  add(job_class::restore, "lab", "a", job_phase::running);
  add(job_class::restore, "lab", "b", job_phase::running);
  add(job_class::restore, "shop", "a", job_phase::waiting);
  EXPECT_TRUE(admit().start.empty() && admit().yield.empty());
}

TEST_F(job_admission_test, a_stopped_job_keeps_its_namespace_but_not_its_slot) {
  add(job_class::regular, "lab", "a", job_phase::stopped);
  add(job_class::regular, "lab", "a", job_phase::waiting);
  add(job_class::regular, "shop", "a", job_phase::waiting);
  add(job_class::regular, "blog", "a", job_phase::waiting);
  EXPECT_EQ(admit().start, (positions{2, 3}));
}

TEST_F(job_admission_test, only_the_youngest_job_yields_its_slot_after_a_time_slice) {
  add(job_class::regular, "lab", "a", job_phase::running, 3600);
  add(job_class::regular, "blog", "a", job_phase::running, 20);
  add(job_class::regular, "shop", "a", job_phase::waiting);
  add(job_class::regular, "wiki", "a", job_phase::waiting);
  EXPECT_EQ(admit().yield, positions{});
  EXPECT_TRUE(admit().recheck_after == seconds(10));
  queue[1].elapsed = seconds(30);
  EXPECT_EQ(admit().yield, positions{1});
  queue[2].longest_run = queue[3].longest_run = seconds(100);
  EXPECT_TRUE(admit().recheck_after == seconds(170));
}

TEST_F(job_admission_test, a_job_that_has_yielded_waits_behind_new_ones_for_a_limited_time) {
  add(job_class::regular, "lab", "a", job_phase::running);
  add(job_class::regular, "blog", "a", job_phase::waiting, 50, 60);
  add(job_class::regular, "shop", "a", job_phase::waiting);
  EXPECT_EQ(admit().start, positions{2});
  queue[1].elapsed = seconds(61);
  EXPECT_EQ(admit().start, positions{1});
}

TEST_F(job_admission_test, a_cleanup_delays_only_the_backups_that_could_use_its_pods) {
  queue.push_back({{job_class::cleanup, "lab"}, job_phase::waiting});
  add(job_class::regular, "lab", "a", job_phase::waiting, 60);
  add(job_class::regular, "shop", "a", job_phase::waiting);
  add(job_class::restore, "lab", "b", job_phase::waiting);
  EXPECT_EQ(admit().start, (positions{3, 0, 2}));
  queue[0].scope.ns.clear();
  EXPECT_EQ(admit().start, (positions{3, 0}));
}

TEST_F(job_admission_test, the_job_of_an_older_release_runs_alone) {
  queue.push_back({{}, job_phase::waiting, seconds(1)});
  add(job_class::regular, "lab", "a", job_phase::waiting);
  EXPECT_EQ(admit().start, positions{0});
  queue[1].phase = job_phase::running;
  EXPECT_TRUE(admit().start.empty() && admit().yield.empty());
}

/// Each job starts from the beginning after it has yielded, which is the worst case.
TEST_F(job_admission_test, every_job_finishes_beside_jobs_that_hang) {
  constexpr seconds step{5};
  constexpr std::size_t hanging = 3;
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    queue.clear();
    std::vector<seconds> lengths(hanging, seconds::max());
    for (const auto* ns : {"x", "y", "z"})
      add(job_class::regular, ns, "a", job_phase::waiting);
    for (int i = 0; i < 8; ++i) {
      const std::string ns(1, static_cast<char>('a' + (random() % 4)));
      add(random() % 4 == 0 ? job_class::restore : job_class::regular, ns.c_str(), "a", job_phase::waiting);
      lengths.emplace_back(random() % 100);
    }
    for (seconds now{}; queue.size() > hanging; now += step) {
      ASSERT_TRUE(now < std::chrono::hours(3)) << "seed " << seed;
      const auto admission = admit();
      for (const auto i : admission.start)
        queue[i] = {queue[i].scope, job_phase::running, {}, queue[i].longest_run};
      std::set<std::string> namespaces;
      std::size_t regular = 0;
      for (const auto& each : queue) {
        if (each.phase != job_phase::running) continue;
        ASSERT_TRUE(namespaces.insert(each.scope.ns).second) << "seed " << seed;
        if (each.scope.kind == job_class::regular) ++regular;
      }
      ASSERT_TRUE(regular <= 2 && namespaces.size() - regular <= restore_slots) << "seed " << seed;
      for (const auto i : admission.yield)
        queue[i] = {queue[i].scope, job_phase::waiting, {}, std::max(queue[i].longest_run, queue[i].elapsed)};
      for (auto i = std::ssize(queue) - 1; i >= 0; --i) {
        const auto job = queue.begin() + i;
        job->elapsed += step;
        if (job->phase != job_phase::running || std::chrono::floor<seconds>(job->elapsed) < *(lengths.begin() + i))
          continue;
        queue.erase(job);
        lengths.erase(lengths.begin() + i);
      }
    }
  }
}

TEST_F(job_admission_test, a_small_node_has_two_slots) {
  EXPECT_EQ(regular_slots_of_node(256 << 20), 2U);
  EXPECT_EQ(regular_slots_of_node(std::uint64_t{1} << 40), 4U);
}

} // namespace
} // namespace troupe::policies::cluster
