#include "net/registry/blob.hpp"
#include "tests/support/registry/registry.hpp"
#include <gtest/gtest.h>

namespace troupe::net::registry {
namespace {

std::string noise(std::size_t size) {
  std::string out(size, '\0');
  std::uint32_t x = 7;
  for (auto& c : out)
    c = static_cast<char>((x = x * 1664525 + 1013904223) >> 24);
  return out;
}

struct blob_test : testing::Test {
  tests::registry origin;
  std::string content = noise(1'000'000), digest = origin.add_blob(content);
  repository from{*policies::oci::parse_reference(origin.address() + "/a:1"), *hosts_of(origin.address(), {}), {}};
  persistence quick{
      .tries = 4, .first_pause = std::chrono::milliseconds(1), .longest_pause = std::chrono::milliseconds(2)};

  answer<std::string> read(std::uint64_t size = 1'000'000) {
    blob_reader in(from, digest, size, quick);
    std::string out, piece(70'000, '\0');
    while (true) {
      auto n = in.read(piece);
      if (!n) return tl::unexpected(n.error());
      if (*n == 0) return out;
      out.append(piece, 0, *n);
    }
  }
};

TEST_F(blob_test, a_download_goes_on_where_it_was_cut) {
  origin.behave({.cut_after = 300'000, .cuts = 3});
  EXPECT_TRUE(read() == content);
  EXPECT_EQ(origin.asked().size(), 4u);
  EXPECT_EQ(origin.field("range"), "bytes=900000-");
}

TEST_F(blob_test, a_document_that_was_cut_is_fetched_again_a_few_times) {
  origin.behave({.cut_after = 100, .cuts = 3});
  EXPECT_TRUE(from.blob(digest) == content);
  origin.behave({.cut_after = 100, .cuts = 100});
  EXPECT_FALSE(from.blob(digest));
  EXPECT_EQ(origin.count("/blobs/"), 4u + 4u);
}

TEST_F(blob_test, servers_without_ranges_are_read_from_the_start) {
  origin.behave({.cut_after = 300'000, .cuts = 1, .ignores_ranges = true});
  EXPECT_TRUE(read() == content);
}

TEST_F(blob_test, busy_servers_are_asked_again) {
  origin.behave({.busy = 2});
  EXPECT_TRUE(read() == content);
  origin.behave({.busy = 100});
  auto given_up = read();
  ASSERT_FALSE(given_up);
  EXPECT_NE(given_up.error().text.find("503 Service Unavailable"), std::string::npos) << given_up.error().text;
  EXPECT_EQ(origin.count("/blobs/"), 3u + 4u);
}

TEST_F(blob_test, more_bytes_than_announced_are_an_error) {
  EXPECT_FALSE(read(1'000));
  EXPECT_FALSE(read(0));
}

TEST_F(blob_test, what_is_not_there_is_not_asked_for_twice) {
  digest = "sha256:" + std::string(64, 'a');
  auto got = read();
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().what, failure::kind::not_found);
  EXPECT_EQ(origin.asked().size(), 1u);
}

} // namespace
} // namespace troupe::net::registry
