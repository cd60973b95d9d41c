#include "policies/framework/pod_failures/failure_log.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::pod_failures {
namespace {

struct failure_log_test : testing::Test {
  failure_log_test() { log.assign("a", {"10.0.0.2"}, domains, {}); }

  void query(std::string_view name, std::string_view error = "NXDOMAIN") {
    log.add_lookup(0x0a000002, name, text::ip_family::ipv4, error, {});
  }
  /// Sends the queries of a resolver with ndots:5, up to the one for `existing`.
  void search(std::string_view name, std::string_view existing = {}) {
    for (const auto& domain : domains) {
      const auto full = fmt::format("{}.{}", name, domain);
      if (full == existing) return query(full, "");
      query(full);
    }
    query(name, name == existing ? "" : "NXDOMAIN");
  }
  std::string subjects(const char* uid = "a", int seconds = 60) {
    const auto report = api::encode_document(log.report({{uid, {}}}, moment(std::chrono::seconds(seconds))));
    std::vector<std::string_view> out;
    for (const auto& each : api::list_at(report, {"pods", uid, "failures"}))
      out.push_back(api::string_at(each, {"subject"}));
    return text::join(out, " ");
  }

  std::vector<std::string> domains{"shop.svc.cluster.local", "svc.cluster.local", "cluster.local", "corp.example"};
  failure_log log;
};

TEST_F(failure_log_test, a_successful_search_leaves_nothing) {
  for (const auto* name : {"db", "db.shop", "db.shop.svc", "db.shop.svc.cluster.local"})
    search(name, "db.shop.svc.cluster.local");
  for (const auto* name : {"db.other", "db.other.svc", "db.other.svc.cluster.local"})
    search(name, "db.other.svc.cluster.local");
  search("shop.shop", "shop.shop.svc.cluster.local");
  search("example.com", "example.com");
  search("wiki", "wiki.corp.example");
  query("db.svc.cluster.local");
  log.add_lookup(0x0a000002, "example.com", text::ip_family::ipv6, "NODATA", {});
  EXPECT_EQ(subjects(), "");
}

TEST_F(failure_log_test, a_failed_search_is_one_failure_until_it_succeeds) {
  for (const auto* name : {"db", "db.shop", "db.other", "db.shop.svc.cluster.local", "db.cluster.local", "a.example"}) {
    search(name);
    search(name);
    EXPECT_EQ(subjects("a", 0), name);
    EXPECT_EQ(subjects(), name);
    search(name, name);
    EXPECT_EQ(subjects(), "");
  }
}

TEST_F(failure_log_test, an_unfinished_search_fails_after_a_timeout) {
  query("DB.shop.svc.cluster.local");
  query("db.other.svc.cluster.local");
  EXPECT_EQ(subjects("a", 1), "");
  EXPECT_EQ(subjects(), "db db.other.svc.cluster.local");
}

TEST_F(failure_log_test, failures_stay_with_the_pod_that_had_the_address) {
  search("first");
  log.release("a", {});
  search("between");
  log.assign("b", {"10.0.0.2"}, domains, {});
  EXPECT_EQ(subjects("a"), "first");
  log.forget("a");
  search("second");
  EXPECT_EQ(subjects("a"), "");
  EXPECT_EQ(subjects("b"), "second");
}

TEST_F(failure_log_test, the_text_of_a_request_is_short_and_printable) {
  log.add_denial("a", {{"path", "/\x1b[2J" + std::string(10'000, 'x')}}, {});
  EXPECT_TRUE(subjects().starts_with(R"({"path":"/%1B[2Jx)")) << subjects();
  EXPECT_LT(subjects().size(), 300U);
}

} // namespace
} // namespace troupe::policies::pod_failures
