#include "row_of.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::printing {

namespace {

TEST(columns_discovery, slices) {
  EXPECT_EQ(
      row_of("discovery.k8s.io", "EndpointSlice", made(R"("addressType":"IPv4","ports":[{"port":80},{"name":"n"},{}],
              "endpoints":[{"addresses":["1","2"]},{"addresses":["3"]},{"addresses":["4"]}])")),
      R"(["x","IPv4","80,n,*","1,2,3 + 1 more...","60m"])");
  EXPECT_EQ(row_of("discovery.k8s.io", "EndpointSlice", made(R"("addressType":"IPv4","endpoints":null)")),
            R"(["x","IPv4","<unset>","<unset>","60m"])");
}

TEST(columns_discovery, networking) {
  EXPECT_EQ(row_of("networking.k8s.io", "Ingress", made(R"("spec":{"ingressClassName":"c","tls":[{}],
              "rules":[{"host":"a"},{},{"host":"b"}]},"status":{"loadBalancer":{"ingress":[{"ip":"9"},{"ip":"1"}]}})")),
            R"(["x","c","a,b","1,9","80, 443","60m"])");
  EXPECT_EQ(row_of("networking.k8s.io", "Ingress", made(R"("spec":{})")), R"(["x","<none>","*","","80","60m"])");
  EXPECT_EQ(row_of("networking.k8s.io", "IngressClass", made(R"("spec":{"controller":"c","parameters":{
              "apiGroup":"g.io","kind":"K","name":"n"}})")),
            R"(["x","c","K.g.io/n","60m"])");
  EXPECT_EQ(row_of("networking.k8s.io", "IngressClass", R"({"metadata":{"name":"x","creationTimestamp":
              "2026-11-22T11:00:00Z","annotations":{"ingressclass.kubernetes.io/is-default-class":"true"}},
              "spec":{"controller":"c"}})"),
            R"j(["x (default)","c","<none>","60m"])j");
  EXPECT_EQ(row_of("networking.k8s.io", "NetworkPolicy", made(R"("spec":{"podSelector":{"matchExpressions":[
              {"key":"a","operator":"In","values":["c","b"]}]}})")),
            R"j(["x","a in (b,c)","60m"])j");
}

TEST(columns_discovery, addresses) {
  EXPECT_EQ(row_of("networking.k8s.io", "IPAddress", made(R"("spec":{"parentRef":{"group":"g","resource":"r",
              "namespace":"n","name":"s"}})")),
            R"(["x","r.g/n/s"])");
  EXPECT_EQ(row_of("networking.k8s.io", "ServiceCIDR", made(R"("spec":{"cidrs":["10.0.0.0/8","fd00::/8"]})")),
            R"(["x","10.0.0.0/8,fd00::/8","60m"])");
}

} // namespace

} // namespace troupe::policies::printing
