#include "policies/apiserver/routing/health.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::routing {
namespace {

using testing::HasSubstr;

constexpr server_health ready{true, true, true}, without_store{false, true, true};

TEST(health, matches_only_whole_path_segments) {
  EXPECT_EQ(health_endpoint_of("/readyz/ping"), "readyz");
  for (const auto* path : {"", "/", "/readyzz", "/api/livez"})
    EXPECT_EQ(health_endpoint_of(path), "") << path;
}

TEST(health, lists_the_checks_on_request_or_on_failure) {
  EXPECT_EQ(check_health("/readyz", ready, false, {}).text, "ok");
  EXPECT_EQ(check_health("/livez", without_store, true, {}).text, "[+]ping ok\n[+]log ok\nlivez check passed\n");
  const auto failed = check_health("/healthz", without_store, false, {});
  EXPECT_EQ(failed.code, 500);
  EXPECT_THAT(failed.text, HasSubstr("[-]etcd failed: reason withheld\n[+]informer-sync ok\n"));
}

TEST(health, skips_excluded_checks) {
  const std::vector<std::string> excluded{"etcd", "other"};
  const auto response = check_health("/readyz", without_store, true, excluded);
  EXPECT_EQ(response.code, 200);
  EXPECT_EQ(response.ran.size(), 5U);
  EXPECT_THAT(response.text, HasSubstr("[+]etcd excluded: ok\n"));
  EXPECT_THAT(response.text, HasSubstr("no matches for \"other\""));
}

TEST(health, runs_a_single_check) {
  EXPECT_EQ(check_health("/readyz/ping", without_store, false, {}).code, 200);
  EXPECT_EQ(check_health("/livez/etcd", without_store, false, {}).code, 500);
  EXPECT_EQ(check_health("/readyz/other", ready, false, {}).code, 404);
}

TEST(health, an_impairment_fails_only_readiness) {
  const server_health full{true, true, true, "the disk is full"};
  EXPECT_THAT(check_health("/readyz", full, false, {}).text, HasSubstr("[-]host failed: the disk is full\n"));
  EXPECT_EQ(check_health("/readyz/host", full, false, {}).code, 500);
  EXPECT_EQ(check_health("/livez", full, false, {}).code, 200);
  EXPECT_EQ(check_health("/healthz", full, false, {}).code, 200);
}

} // namespace
} // namespace troupe::policies::routing
