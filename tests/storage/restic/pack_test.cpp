#include "storage/restic/pack.hpp"
#include "tests/storage/restic/fixture.hpp"

namespace troupe::storage::restic {
namespace {

TEST(restic_pack, has_each_blob_where_its_index_says) {
  const auto secret = fixture::master_key();
  pack_builder builder(blob_type::data, false);
  builder.add(secret, fixture::blob_of(blob_type::data, "first"));
  builder.add(secret, fixture::blob_of(blob_type::data, "second"));
  const auto pack = builder.finish(secret);
  EXPECT_TRUE(builder.empty());
  const auto index = api::parse_or_empty(pack.index_json);
  EXPECT_EQ(api::string_at(index, {"id"}), to_hex(id_of(pack.content)));
  const auto& second = api::list_at(index, {"blobs"}).at(1);
  EXPECT_EQ(secret.decrypt(pack.content.substr(api::int_at(second, {"offset"}), api::int_at(second, {"length"}))),
            "second");
}

TEST(restic_pack, is_full_with_many_small_blobs) {
  const auto secret = fixture::master_key();
  const auto small = fixture::blob_of(blob_type::data, "x");
  pack_builder builder(blob_type::data, true);
  while (!builder.is_full())
    builder.add(secret, small);
  EXPECT_LT(builder.finish(secret).index_json.size(), 2U << 20);
}

} // namespace
} // namespace troupe::storage::restic
