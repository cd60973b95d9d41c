#include "actors/runtime/embedded/container_log_writer.hpp"
#include "actors/runtime/embedded/log_reader.hpp"
#include "actors/runtime/embedded/log_rotation.hpp"
#include "actors/runtime/interface/files.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <future>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

namespace troupe::actors::runtime {
namespace {

namespace fs = std::filesystem;

struct log_rotation_test : testing::Test {
  static constexpr std::size_t line_bytes = 50;
  std::string bundle = fmt::format("/tmp/troupe-log-rotation-test-{}", ::getpid());
  std::string directory = bundle + "/app", log = directory + "/1.log";
  policies::oci::container_config container{.log_path = log};
  container_log_writer writer{bundle};
  int runs = 0;
  bool can_reopen = true;

  void SetUp() override { fs::create_directories(directory); }
  void TearDown() override { fs::remove_all(bundle); }

  static std::string lines(int first, int end) {
    std::string out;
    for (int i = first; i < end; ++i)
      out += fmt::format("2026-01-01T00:00:00Z stdout F {:019}\n", i);
    return out;
  }
  static void send(const net::process::fd& pipe, const std::string& text) {
    ASSERT_EQ(::write(pipe.number(), text.data(), text.size()), std::ssize(text));
  }
  static std::string read_rest(log_reader& reader) {
    std::string out;
    while (reader.read(out).value()) {
    }
    return out;
  }

  error_or<> rotate(std::uint32_t keep) {
    return rotate_log_file(container, "2026-01-01T00:00:00Z", keep, [this]() -> error_or<> {
      if (!can_reopen) return failure("the runtime is down");
      return create_log_file(log);
    });
  }
  void run_writer(const std::string& text, policies::oci::log_limits limits) {
    const auto own_bundle = fmt::format("{}/run{}", bundle, ++runs);
    fs::create_directories(own_bundle);
    const container_log_writer run(own_bundle);
    send(run.start(log, limits).value(), text);
    while (run.is_writing())
      run.await_last_line();
  }
  std::string read_log(std::int64_t tail = -1) const {
    log_reader reader(log, false);
    EXPECT_TRUE(reader.open(tail).value());
    return read_rest(reader);
  }
  std::uintmax_t size_of_files() const {
    std::uintmax_t sum = 0;
    for (const auto& entry : fs::directory_iterator(directory))
      sum += entry.file_size();
    return sum;
  }
};

TEST_F(log_rotation_test, the_writer_keeps_the_newest_lines_of_a_burst) {
  run_writer(lines(0, 20'050), {100 * line_bytes, 5});
  EXPECT_EQ(files::names(directory).size(), 5U);
  EXPECT_EQ(read_log(), lines(19'600, 20'050));
  EXPECT_EQ(read_log(251), lines(19'799, 20'050));
  EXPECT_EQ(read_log(9'999), lines(19'600, 20'050));
  EXPECT_EQ(read_log(0), "");
}

TEST_F(log_rotation_test, the_runs_of_a_container_share_the_limit) {
  for (const auto* name : {"/0.log", "/0.log.20990101-000000", "/0.log.20990101-000001"})
    ASSERT_TRUE(files::write(directory + name, lines(0, 100)));
  run_writer(lines(0, 150), {100 * line_bytes, 4});
  EXPECT_EQ(files::names(directory),
            (std::vector<std::string>{"0.log", "0.log.20990101-000001", "1.log", "1.log.20990101-000001.000000001"}));
}

TEST_F(log_rotation_test, input_without_line_ends_is_bounded_too) {
  run_writer(std::string(2 << 20, 'a'), {100'000, 3});
  EXPECT_LE(size_of_files(), 300'000U);
  EXPECT_GT(size_of_files(), 0U);
}

TEST_F(log_rotation_test, the_writer_survives_that_conmon_reopens_the_pipe) {
  auto pipe = writer.start(log, {10'000, 2}).value();
  const auto draft = writer.pipe_path() + ".tmp";
  net::process::fd reopened(::open(draft.c_str(), O_WRONLY | O_TRUNC | O_CREAT | O_CLOEXEC, 0600));
  pipe.reset();
  fs::rename(draft, writer.pipe_path());
  send(reopened, lines(0, 3));
  reopened.reset();
  writer.await_last_line();
  EXPECT_TRUE(fs::is_fifo(draft));
  EXPECT_EQ(read_log(), lines(0, 3));
}

TEST_F(log_rotation_test, a_follower_gets_each_line_once_while_the_writer_rotates) {
  auto pipe = writer.start(log, {100 * line_bytes, 1000}).value();
  log_reader reader(log, true);
  ASSERT_TRUE(reader.open(-1).value());
  const auto text = lines(0, 20'000);
  const auto sender = std::async(std::launch::async, [&] { send(std::exchange(pipe, {}), text); });
  std::string received;
  for (bool grows = true; grows; received += read_rest(reader))
    grows = writer.is_writing();
  sender.wait();
  EXPECT_TRUE(received == text) << received.size();
}

TEST_F(log_rotation_test, a_reader_that_does_not_follow_ends_with_the_file_that_was_current) {
  ASSERT_TRUE(files::write(log, lines(0, 2)));
  log_reader reader(log, false);
  ASSERT_TRUE(reader.open(-1).value());
  ASSERT_TRUE(rotate(5));
  ASSERT_TRUE(files::write(log, lines(2, 4)));
  EXPECT_EQ(read_rest(reader), lines(0, 2));
}

TEST_F(log_rotation_test, a_stalled_reader_releases_a_deleted_file_and_continues_with_the_oldest) {
  run_writer(lines(0, 10), {10 * line_bytes, 3});
  log_reader reader(log, true);
  ASSERT_TRUE(reader.open(10).value());
  EXPECT_FALSE(reader.release_deleted_file());
  run_writer(lines(10, 100), {10 * line_bytes, 3});
  EXPECT_TRUE(reader.release_deleted_file());
  EXPECT_EQ(read_rest(reader), lines(70, 100));
}

TEST_F(log_rotation_test, files_that_an_earlier_release_has_compressed_are_read) {
  for (const int first : {0, 10}) {
    auto* file = ::gzopen(fmt::format("{}.20250101-0000{:02}.gz", log, first).c_str(), "wb");
    ::gzputs(file, lines(first, first + 10).c_str());
    ::gzclose(file);
  }
  ASSERT_TRUE(files::write(log, lines(20, 22)));
  EXPECT_EQ(read_log(), lines(0, 22));
  for (const int tail : {2, 3, 12, 15, 22})
    EXPECT_EQ(read_log(tail), lines(22 - tail, 22));
}

TEST_F(log_rotation_test, a_log_that_a_cri_runtime_has_overfilled_keeps_only_its_end) {
  policies::oci::annotate_log_limits(container.annotations, {1000 * line_bytes, 3});
  ASSERT_TRUE(files::write(log, lines(0, 50'000)));
  ASSERT_TRUE(limit_finished_log(container, "2026-01-01T00:00:00Z"));
  struct stat rotated{};
  ASSERT_EQ(::stat((log + ".20260101-000000").c_str(), &rotated), 0);
  EXPECT_LT(rotated.st_blocks * 512, 200'000);
  EXPECT_EQ(read_log(1'500), lines(48'500, 50'000));
  EXPECT_LT(read_log().size(), 200'000U);
}

TEST_F(log_rotation_test, rotations_within_a_second_keep_their_order) {
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(files::write(log, lines(i, i + 1)));
    ASSERT_TRUE(rotate(4));
  }
  EXPECT_EQ(read_log(), lines(2, 5));
}

TEST_F(log_rotation_test, the_log_keeps_its_name_if_it_cannot_be_reopened) {
  ASSERT_TRUE(files::write(log, "text"));
  can_reopen = false;
  EXPECT_EQ(rotate(5).error().message(), "the runtime is down");
  EXPECT_EQ(files::read(log), "text");
}

TEST_F(log_rotation_test, a_deleted_log_is_reopened) {
  EXPECT_TRUE(rotate(4));
  EXPECT_EQ(files::names(directory), std::vector<std::string>{"1.log"});
}

} // namespace
} // namespace troupe::actors::runtime
