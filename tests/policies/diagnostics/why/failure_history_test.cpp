#include "policies/diagnostics/why/failure_history.hpp"
#include "policies/framework/pod_failures/failure_log.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::inspection {
namespace {

struct failure_history_test : testing::Test {
  static pod_failures::moment at(int seconds) { return pod_failures::moment(std::chrono::seconds(seconds)); }
  failure_history_test() {
    home.serves_dns = true;
    home.assign("client", {"10.0.0.2"}, {}, at(50));
    remote.assign("db", {"10.0.1.2"}, {}, at(skew));
  }
  void drop(int seconds) { remote.add_drop({0x0a000002, 0x0a000102, "80/TCP"}, at(skew + seconds)); }
  failure_history read(api::json::array nodes = {}) {
    const api::keyed_documents<pod_failures::pod_addresses> pods{{"client", {.ips = {"10.0.0.2"}}}};
    nodes.emplace_back(api::encode_document(home.report(pods, at(100)))).as_object()["name"] = "home";
    nodes.emplace_back(api::encode_document(remote.report(pods, at(skew + 100)))).as_object()["name"] = "remote";
    return read_failure_history(client, decode_results<pod_failures::failure_report>(nodes), std::chrono::seconds(2));
  }

  static constexpr int skew = 9000;
  pod_failures::failure_log home, remote;
  api::json::object client = api::parse_or_empty(
      R"({"metadata": {"uid": "client"}, "spec": {"nodeName": "home", "dnsPolicy": "ClusterFirst"}})");
};

TEST_F(failure_history_test, a_remote_drop_counts_only_while_the_pod_has_the_address) {
  drop(40);
  drop(51);
  EXPECT_TRUE(read().failures.empty());
  drop(60);
  EXPECT_EQ(read().failures.at(0).count, 1);
  drop(61);
  EXPECT_EQ(read().failures.at(0).count, 2);
  home.release("client", at(70));
  drop(80);
  EXPECT_TRUE(read().failures.empty());
}

TEST_F(failure_history_test, the_denials_of_all_api_servers_add_up) {
  home.add_denial("client", {{"verb", "list"}}, at(60));
  remote.add_denial("client", {{"verb", "list"}}, at(skew + 90));
  ASSERT_EQ(read().failures.size(), 1U);
  EXPECT_EQ(read().failures[0].count, 2);
  EXPECT_EQ(read().failures[0].age, std::chrono::seconds(10));
}

TEST_F(failure_history_test, a_check_without_data_is_not_claimed) {
  EXPECT_THAT(read().checked, testing::ElementsAre(lookups_check, requests_check, drops_check));
  EXPECT_THAT(read(api::json::parse(R"([{"name": "old", "error": "unsupported"}])").as_array()).not_checked,
              testing::ElementsAre("denied API requests (no data from node old)",
                                   "dropped connections (no data from node old)"));
  home.serves_dns = false;
  remote.drop_error = "no module";
  EXPECT_THAT(read().checked, testing::ElementsAre(requests_check));
}

} // namespace
} // namespace troupe::policies::inspection
