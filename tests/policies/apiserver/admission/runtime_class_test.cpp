#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {

TEST(runtime_class, must_be_there) {
  world w;
  w.set(R"({"metadata":{"name":"p"},"spec":{"runtimeClassName":"gvisor"}})");
  EXPECT_EQ(w.mutated(), "pods \"p\" is forbidden: pod rejected: RuntimeClass \"gvisor\" not found");
}

TEST(runtime_class, says_what_the_pod_costs_and_where_it_may_run) {
  world w;
  w.runtimes["heavy"] = make(R"({"metadata":{"name":"heavy"},"handler":"runc","overhead":{"podFixed":{"cpu":"250m"}},
    "scheduling":{"nodeSelector":{"kind":"big"},"tolerations":[{"key":"big","operator":"Exists"}]}})");
  w.set(R"({"metadata":{"name":"p"},"spec":{"runtimeClassName":"heavy","nodeSelector":{"disk":"ssd"}}})");
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"spec", "overhead"}), R"({"cpu":"250m"})");
  EXPECT_EQ(w.at_path({"spec", "nodeSelector"}), R"({"disk":"ssd","kind":"big"})");
  EXPECT_NE(w.at_path({"spec", "tolerations"}).find(R"({"key":"big","operator":"Exists"})"), std::string::npos);
  w.set(R"({"metadata":{"name":"p"},"spec":{"runtimeClassName":"heavy","nodeSelector":{"kind":"small"}}})");
  EXPECT_EQ(w.mutated(), "pods \"p\" is forbidden: pod rejected: conflict: runtimeClass.scheduling.nodeSelector[kind] "
                         "= big; pod.spec.nodeSelector[kind] = small");
  w.set(R"({"metadata":{"name":"p"},"spec":{"runtimeClassName":"heavy","overhead":{"cpu":"1"}}})");
  EXPECT_EQ(w.mutated(),
            "pods \"p\" is forbidden: pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
}

TEST(runtime_class, alone_gives_a_pod_an_overhead) {
  world w;
  w.set(R"({"metadata":{"name":"p"},"spec":{"overhead":{"cpu":"1"}}})");
  EXPECT_EQ(w.mutated(), "pods \"p\" is forbidden: pod rejected: Pod Overhead set without corresponding RuntimeClass "
                         "defined Overhead");
}

} // namespace troupe::policies::admission
