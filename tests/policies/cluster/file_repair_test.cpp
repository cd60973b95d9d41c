#include "policies/cluster/file_repair.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(file_repair, a_checksum_detects_each_flipped_bit_and_truncation) {
  for (const auto* original : {R"({"id":17,"name":"héllo"})", R"([{"id":1},{"id":2,"on":["store"]}])"}) {
    EXPECT_TRUE(passes_checksum(original));
    const auto sealed = api::json::serialize(with_checksum(api::json::parse(original)));
    EXPECT_TRUE(passes_checksum(sealed + "\n"));
    for (std::size_t at = 0; at < sealed.size(); ++at) {
      auto flipped = sealed;
      flipped[at] ^= 1;
      // Damage to the name of the field leaves the data intact.
      EXPECT_EQ(passes_checksum(flipped), flipped.find("checksum") == std::string::npos) << flipped;
      EXPECT_FALSE(passes_checksum(sealed.substr(0, at)));
    }
  }
  EXPECT_TRUE(passes_checksum("[]"));
}

TEST(file_repair, a_sole_node_only_replaces_what_it_issues_itself) {
  const repair_sources sole{.has_copy = true, .signs_certificates = true};
  EXPECT_EQ(remedy_for(saved_file::identity, sole), file_remedy::stop);
  EXPECT_EQ(remedy_for(saved_file::shared_key, sole), file_remedy::stop);
  EXPECT_EQ(remedy_for(saved_file::generated, sole), file_remedy::regenerate);
  EXPECT_EQ(remedy_for(saved_file::node_credential, {.signs_certificates = true}), file_remedy::regenerate);
}

TEST(file_repair, a_member_fetches_keys_but_never_its_identity) {
  repair_sources member{.has_other_control_plane = true, .has_other_api_server = true};
  EXPECT_EQ(remedy_for(saved_file::shared_key, member), file_remedy::fetch);
  for (const auto kind : {saved_file::identity, saved_file::node_credential}) {
    member.has_copy = false;
    EXPECT_EQ(remedy_for(kind, member), file_remedy::stop);
    member.has_copy = true;
    EXPECT_EQ(remedy_for(kind, member), file_remedy::use_copy);
  }
}

} // namespace
} // namespace troupe::policies::cluster
