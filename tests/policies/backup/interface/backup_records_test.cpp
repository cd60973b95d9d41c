#include "policies/backup/interface/backup_records.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {
namespace {

TEST(backup_records_test, a_verification_keeps_its_format_and_notices_another_size) {
  const std::string encoded =
      R"({"time":"2026-01-01T00:00:00.000000Z","bytes":5,"keyRevision":7,"problem":"p","failedDrill":true})";
  backup_entry backup{.bytes = 5}, truncated{.bytes = 4}, unrecorded;
  apply_verification(encoded, backup);
  EXPECT_EQ(encode_verification(backup), encoded);
  apply_verification(R"({"time":"2026-01-01T00:00:00.000000Z","bytes":5})", truncated);
  EXPECT_TRUE(truncated.is_damaged());
  apply_verification("{", unrecorded);
  EXPECT_EQ(unrecorded.health, backup_health::unverified);
}

TEST(backup_records_test, a_destination_without_the_last_backup_gets_a_warning) {
  const std::string encoded = R"({"sequence":2,"time":"t","location":"/l/","hook":true})";
  const auto last = last_backup_record::decode(encoded).value();
  EXPECT_EQ(last.encode(), encoded);
  const api::object_key claim{"shop", "data"};
  EXPECT_TRUE(last.missing_from({{.claim = claim, .sequence = 1}}, claim));
  EXPECT_FALSE(last.missing_from({{.claim = claim, .sequence = 2}}, claim));
}

TEST(backup_records_test, the_record_of_a_deleted_pvc_stays_while_a_destination_may_have_its_backups) {
  const api::time_point saved(std::chrono::years(50));
  const last_backup_record last{.time = api::format_time(saved), .location = "/l/"};
  const api::object_key claim{"shop", "data"};
  EXPECT_FALSE(last.is_obsolete({{.claim = claim}}, claim, "/l/", saved + std::chrono::days(99)));
  EXPECT_TRUE(last.is_obsolete({{.claim = {"shop", "other"}}}, claim, "/l/", saved));
  EXPECT_FALSE(last.is_obsolete({}, claim, "/new/", saved + std::chrono::days(29)));
  EXPECT_TRUE(last.is_obsolete({}, claim, "/new/", saved + std::chrono::days(31)));
}

TEST(backup_records_test, the_list_of_restored_pvcs_is_bounded) {
  restored_claims claims;
  for (int uid = 0; uid <= 1000; ++uid)
    claims.add(std::to_string(uid));
  claims = restored_claims::decode(claims.encode());
  EXPECT_FALSE(claims.contains("0"));
  EXPECT_TRUE(claims.contains("1") && claims.contains("1000"));
}

TEST(backup_records_test, unrecorded_damage_applies_only_to_its_destination) {
  const unrecorded_damage damage{{"/a/x.backup"}};
  backup_list listed{{.id = "x.backup"}};
  damage.apply(listed, "/b/");
  EXPECT_FALSE(listed[0].is_damaged());
  damage.apply(listed, "/a/");
  EXPECT_TRUE(listed[0].is_damaged());
}

} // namespace
} // namespace troupe::policies::cluster
