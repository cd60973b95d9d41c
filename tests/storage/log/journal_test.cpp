#include "storage/log/journal.hpp"
#include "storage/log/log.hpp"
#include <atomic>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <random>
#include <thread>
#include <unistd.h>

namespace troupe::storage::log {
namespace {

namespace fs = std::filesystem;
constexpr std::uint64_t small_file = 8192;
std::uint32_t chance() { return 0x12345678; }

raft::entries entries(std::uint64_t term, std::uint64_t from, std::uint64_t upto, std::size_t bytes = 100) {
  raft::entries out;
  for (; from <= upto; ++from)
    out.push_back({{term}, {from}, raft::entry_kind::command,
                   std::make_shared<const std::string>(std::to_string(from) + std::string(bytes, 'x'))});
  return out;
}
void append(raft_log& log, std::uint64_t term, std::uint64_t from, std::uint64_t upto, bool sync = true) {
  record r;
  r.entries = entries(term, from, upto);
  r.must_sync = sync;
  auto ok = log.write({&r, 1});
  ASSERT_TRUE(ok) << ok.error().text();
}
std::string show(const raft_log& log) {
  auto first = log.first_index(), end = log.last_index() + 1;
  auto out = std::to_string(first.value) + ".." + std::to_string(end.value - 1) + ":";
  while (first < end) {
    auto list = log.read(first, end, 2000);
    if (!list) return out + " unreadable";
    for (auto& e : *list) out += " " + std::to_string(e.term.value) + "/" + std::string(e.view().substr(0, 6));
    first = list->back().index + 1;
  }
  auto hard = log.hard();
  auto mark = log.snapshot();
  return out + " hard " + std::to_string(hard.term.value) + "/" + std::to_string(hard.commit.value) + " mark " +
         std::to_string(mark.index.value) + " below " + std::to_string(log.term(log.first_index() - 1)->value);
}

struct journal_test : ::testing::Test {
  journal_test() { fs::remove_all(path); }
  ~journal_test() override {
    fs::remove_all(path);
    fs::remove_all(copied);
  }
  std::unique_ptr<raft_log> open(const std::string& where) {
    auto log = open_journal(where, chance, small_file);
    EXPECT_TRUE(log) << log.error().text();
    return log ? std::move(*log) : nullptr;
  }
  std::vector<fs::path> files(const std::string& where) {
    std::vector<fs::path> out;
    for (auto& f : fs::directory_iterator(where)) out.push_back(f.path());
    std::sort(out.begin(), out.end());
    return out;
  }
  /// What a crash leaves of the newest file: its first bytes.
  void copy_cut(std::size_t bytes) {
    fs::remove_all(copied);
    fs::copy(path, copied);
    auto newest = files(copied).back();
    auto size = fs::file_size(newest);
    fs::resize_file(newest, bytes);
    fs::resize_file(newest, size);
  }
  std::string path = fs::temp_directory_path() / ("troupe-journal-" + std::to_string(::getpid()));
  std::string copied = path + "-copy";
};

TEST_F(journal_test, after_a_crash_at_any_byte_the_writes_are_there_whole_up_to_one) {
  std::vector<std::string> states;
  {
    auto log = open(path);
    states.push_back(show(*log));
    for (std::uint64_t i = 1; i <= 9; i += 3) {
      append(*log, i, i, i + 2);
      states.push_back(show(*log));
    }
  }
  std::size_t reached = 0;
  for (std::size_t cut = 400; cut < 2200; cut += 5) {
    copy_cut(cut);
    auto log = open(copied);
    ASSERT_TRUE(log) << cut;
    auto now = show(*log);
    while (reached < states.size() && now != states[reached]) ++reached;
    ASSERT_LT(reached, states.size()) << cut << ": " << now;
    auto next = log->last_index().value + 1;
    append(*log, 20, next, next); // And it goes on from there, also after the next start.
    now = show(*log);
    log.reset();
    EXPECT_EQ(show(*open(copied)), now);
  }
  EXPECT_EQ(reached, states.size() - 1);
}

TEST_F(journal_test, a_flaw_in_what_had_been_durable_is_refused) {
  {
    auto log = open(path);
    append(*log, 1, 1, 3);
    append(*log, 1, 4, 6);
    append(*log, 1, 7, 9);
  }
  for (std::size_t at = 0; at < 700; at += 7) {
    copy_cut(small_file);
    auto newest = files(copied).back();
    std::fstream file(newest, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(static_cast<std::streamoff>(at));
    auto was = file.get();
    file.seekp(static_cast<std::streamoff>(at));
    file.put(static_cast<char>(was ^ 1));
    file.close();
    auto log = open_journal(copied, chance, small_file);
    EXPECT_TRUE(log ? (*log)->last_index().value == 9 : log.error().code == engine::errc::damaged)
      << "a flaw at " << at << " costs entries";
  }
}

TEST_F(journal_test, files_go_when_nothing_in_them_is_needed) {
  auto log = open(path);
  append(*log, 1, 1, 1);
  for (std::uint64_t i = 2; i <= 400; ++i) append(*log, 1, i, i);
  EXPECT_GT(files(path).size(), 5U);
  raft::snapshot_meta upto{{390}, {1}, {{{1}}, {}, {}, {}, false}};
  ASSERT_TRUE(log->compact(upto, {380}));
  EXPECT_LE(files(path).size(), 2U);
  auto now = show(*log);
  EXPECT_TRUE(now.starts_with("380..400:")) << now;
  log.reset();
  log = open(path);
  EXPECT_EQ(show(*log), now);
}

TEST_F(journal_test, a_missing_file_is_damage_unless_all_behind_it_do_without) {
  {
    auto log = open(path);
    for (std::uint64_t i = 1; i <= 200; ++i) append(*log, 1, i, i);
  }
  auto all = files(path);
  ASSERT_GT(all.size(), 3U);
  for (std::size_t i = 0; i + 1 < all.size(); ++i) {
    copy_cut(small_file);
    fs::remove(files(copied)[i]);
    auto log = open_journal(copied, chance, small_file);
    ASSERT_FALSE(log) << i;
    EXPECT_EQ(log.error().code, engine::errc::damaged);
    EXPECT_EQ(files(copied).size(), all.size() - 1) << "who finds the file again needs the others";
  }
  {
    fs::copy_file(all[0], path + ".kept");
    auto log = open(path);
    ASSERT_TRUE(log->compact({{200}, {1}, {}}, {200}));
  }
  fs::rename(path + ".kept", all[0]); // Its removal did not reach the disk.
  EXPECT_EQ(open(path)->first_index().value, 200U);
  EXPECT_FALSE(fs::exists(all[0]));
}

TEST_F(journal_test, other_files_are_refused) {
  fs::create_directories(path);
  std::ofstream(path + "/photo.jpg") << "x";
  EXPECT_EQ(open_journal(path, chance).error().code, engine::errc::foreign);
}

/// The log in memory, which simulated clusters run on, says what is right.
TEST_F(journal_test, does_what_the_log_in_memory_does) {
  for (unsigned seed = 1; seed <= 30; ++seed) {
    std::mt19937 random(seed);
    fs::remove_all(path);
    auto log = open(path);
    auto model = std::move(*log::open(engine::open_memory({.families = families()})));
    std::uint64_t term = 1;
    for (int step = 0; step < 150; ++step) {
      auto last = model->last_index().value, first = model->first_index().value;
      auto what = random() % 20;
      if (what < 14) {
        std::vector<record> list(random() % 3 + 1);
        for (auto& r : list) {
          auto settled = std::max(first - 1, model->snapshot().index.value);
          if (random() % 10 == 0) last -= random() % (last - settled + 1), ++term;
          r.entries = entries(term, last + 1, last + random() % 5, random() % 300);
          last += r.entries.size();
          if (random() % 3 == 0) r.hard = raft::hard_state{{term}, {1}, {model->snapshot().index}};
          r.must_sync = random() % 2;
        }
        ASSERT_EQ(log->write(list).has_value(), model->write(list).has_value());
      } else if (what < 17 && last >= first) {
        raft::snapshot_meta upto{{first + random() % (last - first + 1)}, {}, {{{1}}, {}, {}, {}, false}};
        upto.term = *model->term(upto.index);
        raft::log_index keep{first + random() % (upto.index.value - first + 2)};
        ASSERT_EQ(log->compact(upto, keep).has_value(), model->compact(upto, keep).has_value());
      } else if (what == 17) {
        record r;
        r.snapshot = raft::snapshot_meta{{last + random() % 100 + 1}, {++term}, {{{2}}, {}, {}, {}, false}};
        r.must_sync = true;
        ASSERT_TRUE(log->write({&r, 1}) && model->write({&r, 1}));
      } else if (what == 18) {
        log.reset();
        log = open(path);
        ASSERT_TRUE(log);
      }
      ASSERT_EQ(show(*log), show(*model)) << "seed " << seed << " step " << step;
    }
  }
}

TEST_F(journal_test, takes_over_what_another_log_holds) {
  auto from = std::move(*log::open(engine::open_memory({.families = families()})));
  append(*from, 3, 1, 300);
  ASSERT_TRUE(from->compact({{250}, {3}, {{{1}, {2}}, {}, {}, {}, false}}, {201}));
  record r;
  r.hard = raft::hard_state{{5}, {2}, {260}};
  ASSERT_TRUE(from->write({&r, 1}));
  auto to = open(path);
  ASSERT_TRUE(copy(*from, *to));
  to.reset();
  to = open(path);
  EXPECT_EQ(show(*to), show(*from));
  EXPECT_EQ(to->snapshot(), from->snapshot());
}

TEST_F(journal_test, is_read_while_it_is_written_and_cut) {
  auto log = open(path);
  append(*log, 1, 1, 50);
  std::atomic<bool> done = false;
  std::thread reader([&] {
    while (!done) {
      auto first = log->first_index(), end = log->last_index() + 1;
      auto list = log->read(first, end, 5000);
      EXPECT_TRUE(list ? list->front().index == first : list.error() == raft::log_errc::compacted);
    }
  });
  for (std::uint64_t i = 51; i < 1500; ++i) {
    append(*log, 1, i, i, false);
    if (i % 100 != 0) continue;
    EXPECT_TRUE(log->compact({{i}, {1}, {}}, {i - 20}));
  }
  done = true;
  reader.join();
}

} // namespace
} // namespace troupe::storage::log
