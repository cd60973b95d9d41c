#include "policies/runtime/cdi.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

namespace json = api::json;

error_or<device_node> find(const device& d) {
  if (d.host_path == "/dev/none") return tl::unexpected(std::string("no such device"));
  return device_node{.path = d.container_path, .major = 1, .minor = 3, .permissions = d.permissions};
}

const std::vector<json::value> descriptions{
    json::parse(R"({"cdiVersion":"0.6.0","kind":"example.com/gpu","containerEdits":{"env":["ALL=1"]},"devices":[
      {"name":"0","containerEdits":{"env":["GPU=0"],"deviceNodes":[{"path":"/dev/gpu0","hostPath":"/dev/null"}],
        "mounts":[{"hostPath":"/lib/gpu","containerPath":"/gpu"}],"additionalGids":[44],
        "hooks":[{"hookName":"createContainer","path":"/bin/h","args":["h","x"]}]}},
      {"name":"1","containerEdits":{"env":["GPU1=1"]}},
      {"name":"bad","containerEdits":{"deviceNodes":[{"path":"/dev/none"}]}}]})")};

TEST(cdi, descriptions_are_added_to_the_configuration) {
  json::object spec{{"process", {{"env", json::array{"A=1"}}}}};
  ASSERT_TRUE(add_cdi(spec, {"example.com/gpu=0", "example.com/gpu=1"}, descriptions, find));
  EXPECT_EQ(json::serialize(spec["process"].at("env")), R"(["A=1","ALL=1","GPU=0","GPU1=1"])");
  EXPECT_EQ(json::serialize(spec["process"].at("user")), R"({"additionalGids":[44]})");
  auto& linux_part = spec["linux"].as_object();
  EXPECT_EQ(api::string_at(linux_part["devices"].at(0), {"path"}), "/dev/gpu0");
  EXPECT_EQ(json::serialize(linux_part["resources"].at("devices")),
            R"([{"allow":true,"type":"c","major":1,"minor":3,"access":"rwm"}])");
  EXPECT_EQ(json::serialize(spec["mounts"]),
            R"([{"destination":"/gpu","type":"bind","source":"/lib/gpu","options":["rbind","rprivate","ro"]}])");
  EXPECT_EQ(json::serialize(spec["hooks"]), R"({"createContainer":[{"path":"/bin/h","args":["h","x"]}]})");
}

TEST(cdi, devices_that_are_not_there_are_named) {
  json::object spec;
  EXPECT_EQ(add_cdi(spec, {"example.com/gpu=0", "example.com/gpu=7", "odd"}, descriptions, find).error().message(),
            "CDI device injection failed: unresolvable CDI devices example.com/gpu=7, odd");
  EXPECT_EQ(add_cdi(spec, {"example.com/gpu=bad"}, descriptions, find).error().message(), "no such device");
}

TEST(cdi, a_device_belongs_to_the_containers_user_and_replaces_earlier_entries) {
  auto spec = json::parse(R"({"process":{"user":{"uid":7,"gid":8},"env":["GPU=none"]},
      "linux":{"devices":[{"path":"/dev/gpu0"}]}})")
                  .as_object();
  ASSERT_TRUE(add_cdi(spec, {"example.com/gpu=0"}, descriptions, find));
  EXPECT_EQ(json::serialize(spec["process"].at("env")), R"(["GPU=0","ALL=1"])");
  const auto& devices = spec["linux"].at("devices").as_array();
  ASSERT_EQ(devices.size(), 1U);
  EXPECT_EQ(devices[0].at("uid"), 7);
  EXPECT_EQ(devices[0].at("gid"), 8);
}

TEST(cdi, nodes_may_describe_themselves_and_mounts_do_not_hide_volumes) {
  const std::vector<json::value> all(1, json::parse(R"({"kind":"a/b","devices":[{"name":"0","containerEdits":{
      "deviceNodes":[{"path":"/dev/none","type":"b","major":7,"permissions":""},{"path":"/fifo","type":"p"},
                     {"path":"/dev/closed","permissions":"none"}],
      "mounts":[{"hostPath":"tmpfs","containerPath":"/a","type":"tmpfs"},{"hostPath":"/h","containerPath":"/b"}]}}]})"));
  auto spec = json::parse(R"({"mounts":[{"destination":"/b"},{"destination":"/a/volume"}]})").as_object();
  ASSERT_TRUE(add_cdi(spec, {"a/b=0"}, all, find));
  EXPECT_EQ(spec["linux"].at("devices").as_array().size(), 3U);
  EXPECT_EQ(json::serialize(spec["linux"].at("resources").at("devices")),
            R"([{"allow":true,"type":"b","major":7,"minor":0,"access":"rwm"}])");
  EXPECT_EQ(spec["mounts"].at(0).at("source"), "/h");
  EXPECT_EQ(json::serialize(spec["mounts"].at(1)), R"({"destination":"/a","type":"tmpfs","source":"tmpfs"})");
  EXPECT_EQ(spec["mounts"].as_array().size(), 3U);
}

TEST(cdi_annotations, add_each_device_once) {
  container_config container;
  container.cdi_devices = {"a.io/gpu=1"};
  container.annotations = {
      {"cdi.k8s.io/a", "a.io/gpu=0,a.io/gpu=1"}, {"cdi.k8s.io/b", "b.io/nic=x"}, {"other.cdi.k8s.io/c", "c.io/disk=0"}};
  EXPECT_EQ(requested_cdi_devices(container), (std::vector<std::string>{"a.io/gpu=1", "a.io/gpu=0", "b.io/nic=x"}));
}

} // namespace
} // namespace troupe::policies::oci
