#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {

TEST(pod_resize, must_fit_the_node) {
  world w;
  w.nodes["a"] = make(R"({"metadata":{"name":"a"},"status":{"allocatable":{"cpu":"2","memory":"1Gi"}}})");
  w.req.what = operation::update;
  w.req.subresource = "resize";
  w.set_old(R"({"metadata":{"name":"p","generation":1},"spec":{"nodeName":"a"}})");
  auto with = [&](std::string_view cpu, int generation) {
    w.set(R"({"metadata":{"name":"p","generation":1},"spec":{"nodeName":"a","containers":[{"name":"c"}]}})");
    api::set_at(w.body, {"metadata", "generation"}, generation);
    api::json::object requests{{"cpu", cpu}};
    w.body["spec"].at("containers").at(0).as_object()["resources"] = api::json::object{{"requests", requests}};
    return w.checked();
  };
  EXPECT_EQ(with("2", 2), "");
  EXPECT_EQ(with("3", 2), "pods \"p\" is forbidden: node didn't have enough allocatable resources: cpu, requested: "
                          "3000, allocatable: 2000");
  EXPECT_EQ(with("3", 1), "");
}

} // namespace troupe::policies::admission
