#include "row_of.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::printing {

namespace {

TEST(columns_metrics, show_the_sum_of_the_containers_of_a_pod) {
  EXPECT_EQ(row_of("metrics.k8s.io", "PodMetrics",
                   R"({"metadata":{"name":"p"},"window":"15s","containers":[{"usage":{"cpu":"250m","memory":"1Mi"}},
                       {"usage":{"cpu":"1500000n","memory":"512Ki"}}]})"),
            R"(["p","251500u","1536Ki","15s"])");
  EXPECT_EQ(row_of("metrics.k8s.io", "NodeMetrics",
                   R"({"metadata":{"name":"n"},"window":"10s","usage":{"cpu":"2","memory":"3Gi"}})"),
            R"(["n","2","3Gi","10s"])");
}

} // namespace

} // namespace troupe::policies::printing
