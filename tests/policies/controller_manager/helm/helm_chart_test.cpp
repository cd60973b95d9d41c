#include "policies/controller_manager/helm/helm_chart.hpp"
#include "policies/text/base64.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::helm {
namespace {

using controllers::document;

struct HelmChart : testing::Test {
  HelmChart() {
    w.put(crds_type, definitions().back());
    w.put(charts_type, document("{'metadata':{'name':'a','namespace':'n'},"
                                "'spec':{'chart':'c','valuesSecrets':[{'name':'s'}]}}"));
  }
  void settle() {
    const table_source tables = [&](const auto& type) -> const api::object_table& { return w.table(type); };
    for (int i = 0; i < 6; ++i)
      w.run(plan_chart(tables, key, w.now, proxy));
    EXPECT_EQ(controllers::steps_of(plan_chart(tables, key, w.now)), "");
  }
  void complete(const std::string& job) {
    settle();
    ASSERT_TRUE(w.table(jobs_type).find({"n", job}));
    EXPECT_EQ(w.table(jobs_type).size(), 1U);
    EXPECT_EQ(w.table(bindings_type).size(), 1U);
    w.edit(jobs_type, {"n", job},
           [](auto& body) { body["status"] = document("{'conditions':[{'type':'Complete','status':'True'}]}"); });
    settle();
    EXPECT_TRUE(w.table(bindings_type).empty());
  }
  controllers::world w;
  proxy_settings proxy;
  api::object_key key{"n", "a"};
};

TEST_F(HelmChart, EachChangeRunsOneJobWithTemporaryPermissions) {
  complete("helm-install-a");
  w.put(configs_type, document("{'metadata':{'name':'a','namespace':'n'}}"));
  complete("helm-install-a");
  w.put(secrets_type, document("{'metadata':{'name':'s','namespace':'n'}}"));
  complete("helm-install-a");
  w.remove(charts_type, key);
  complete("helm-delete-a");
  EXPECT_TRUE(w.table(charts_type).empty());
}

TEST_F(HelmChart, RequestingHelm2OnlyWarns) {
  w.edit(charts_type, key, [](auto& body) { api::set_at(body, {"spec", "helmVersion"}, "v2"); });
  complete("helm-install-a");
  EXPECT_TRUE(w.events.at(0).starts_with("Warning UnsupportedVersion"));
}

TEST_F(HelmChart, TheJobGetsTheProxiesThatItCanReach) {
  proxy.variables = {"HTTP_PROXY=127.0.0.1:3128", "https_proxy=http://a:b@proxy.test", "no_proxy=.lan"};
  proxy.cluster_destinations = ".svc";
  w.edit(charts_type, key, [](auto& body) { api::set_at(body, {"spec", "repo"}, "https://museum:8443"); });
  settle();
  ASSERT_EQ(w.table(secrets_type).size(), 1U);
  for (const auto& secret : w.table(secrets_type)) {
    EXPECT_EQ(api::string_at(secret->body(), {"data", "HTTP_PROXY"}), "");
    EXPECT_EQ(api::string_at(secret->body(), {"data", "HTTPS_PROXY"}), text::encode_base64("http://a:b@proxy.test"));
    EXPECT_EQ(api::string_at(secret->body(), {"data", "NO_PROXY"}), text::encode_base64(".svc,.lan,museum"));
  }
  EXPECT_TRUE(w.events.at(0).starts_with("Warning ProxyIgnored"));
}

TEST_F(HelmChart, AStalledJobIsReportedOnce) {
  settle();
  w.now += std::chrono::minutes(7);
  settle();
  ASSERT_EQ(w.events.size(), 1U);
  EXPECT_TRUE(w.events[0].starts_with("Warning Stalled"));
}

TEST_F(HelmChart, ATerminatingNamespaceIsNotBlocked) {
  settle();
  w.put(namespaces_type, document("{'metadata':{'name':'n','finalizers':['a']}}"));
  w.remove(namespaces_type, {"", "n"});
  w.remove(charts_type, key);
  settle();
  EXPECT_TRUE(w.table(charts_type).empty());
  EXPECT_TRUE(w.table(bindings_type).empty());
  EXPECT_TRUE(w.events.at(0).starts_with("Warning ReleaseNotUninstalled"));
}

TEST_F(HelmChart, WithoutAChartNoJobRuns) {
  w.edit(charts_type, key, [](auto& body) { api::erase_at(body, {"spec", "chart"}); });
  settle();
  EXPECT_TRUE(w.table(jobs_type).empty());
  EXPECT_TRUE(w.events.at(0).starts_with("Warning Invalid"));
}

TEST_F(HelmChart, TheChartsOfAnotherControllerAreLeftAlone) {
  w.edit(crds_type, {"", charts_type.text()}, [](auto& body) { api::erase_at(body, {"metadata", "labels"}); });
  settle();
  EXPECT_TRUE(w.table(jobs_type).empty());
}

} // namespace
} // namespace troupe::policies::helm
