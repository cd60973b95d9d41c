#include "storage/restic/node.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_node, keeps_any_bytes_of_names_and_link_targets) {
  node link{.name = "a\"\\\xff", .link_target = "\xfe"};
  link.status.st_mode = S_IFLNK | 0777;
  const auto json = api::parse_or_empty(to_json(link));
  EXPECT_EQ(api::string_at(json, {"name"}), R"(a\x22\x5c\xff)");
  EXPECT_EQ(api::string_at(json, {"linktarget_raw"}), "/g==");
}

TEST(restic_node, has_the_same_version_after_both_encodings) {
  auto file = fixture::file_node("name", ~ino_t{0}, 3);
  file.status.st_mtim = {-5, 999'999'999};
  file.attributes = {{"user.a", std::string("\0b", 2)}};
  file.content = {{id_of("abc"), 3}};
  const auto summary = summary_from_json(api::parse_or_empty(to_json(file)));
  EXPECT_TRUE(is_same_version(summary.status, file.status));
  EXPECT_EQ(summary.status.st_ino, file.status.st_ino);
  EXPECT_EQ(summary.content.at(0).id, id_of("abc"));

  std::string record;
  put_node(record, file);
  record_reader reader(record);
  EXPECT_EQ(to_json(take_node(reader)), to_json(file));
  EXPECT_TRUE(reader.empty());
}

TEST(restic_node, clamps_the_years_that_restic_cannot_parse) {
  EXPECT_EQ(format_timestamp({std::int64_t{1} << 40, 0}), "9999-12-31T23:59:59Z");
  EXPECT_EQ(format_timestamp({-(std::int64_t{1} << 40), 0}), "0000-01-01T00:00:00Z");
}

} // namespace
} // namespace troupe::storage::restic
