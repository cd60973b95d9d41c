#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {

TEST(storage_protection, is_given_to_claims_and_volumes) {
  world w;
  w.req.resource = {"", "persistentvolumeclaims"};
  w.set(R"({"metadata":{"name":"c","finalizers":["a.io/b"]}})");
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"metadata", "finalizers"}), R"(["a.io/b","kubernetes.io/pvc-protection"])");
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"metadata", "finalizers"}), R"(["a.io/b","kubernetes.io/pvc-protection"])");
  w.req.resource = {"", "persistentvolumes"};
  w.set(R"({"metadata":{"name":"v"}})");
  EXPECT_EQ(w.mutated(), "");
  EXPECT_EQ(w.at_path({"metadata", "finalizers"}), R"(["kubernetes.io/pv-protection"])");
}

} // namespace troupe::policies::admission
