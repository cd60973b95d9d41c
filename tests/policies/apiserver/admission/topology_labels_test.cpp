#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {

TEST(topology_labels, come_from_the_node_of_the_pod) {
  world w;
  w.nodes["a"] = make(R"({"metadata":{"name":"a","labels":{"topology.kubernetes.io/zone":"z","rack":"7"}}})");
  w.set(R"({"metadata":{"name":"p"},"spec":{"nodeName":"a"}})");
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"metadata", "labels"}), R"({"topology.kubernetes.io/zone":"z"})");
  w.set(R"({"metadata":{"name":"p"},"target":{"kind":"Node","name":"a"}})");
  w.req.subresource = "binding";
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"metadata", "labels"}), R"({"topology.kubernetes.io/zone":"z"})");
  w.set(R"({"metadata":{"name":"p"},"target":{"kind":"Node","name":"gone"}})");
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"metadata", "labels"}), "-");
}

} // namespace troupe::policies::admission
