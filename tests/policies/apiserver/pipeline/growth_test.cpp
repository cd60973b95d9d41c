#include "policies/api/document_text.hpp"
#include "policies/apiserver/pipeline/growth.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

using capacity::pressure;

api::json::object padded(std::int64_t bytes, int replicas = 2) {
  return {{"data", std::string(static_cast<std::size_t>(bytes), 'x')},
          {"spec", api::json::object{{"replicas", replicas}}}};
}

struct growth_test : testing::Test {
  [[nodiscard]] bool admitted(pressure level, std::int64_t type_bytes = 0) const {
    const std::vector<capacity::restriction> list{{"n", capacity::resource::memory, level, 1, 256 << 20, {"big"}}};
    return check_capacity(write, type_bytes, list).has_value();
  }
  api::group_resource type{"", "secrets"};
  api::object_key key{"big", "x"};
  api::json::object before = padded(1000), body = padded(5000);
  proposed_write write{type, key, body};
};

TEST_F(growth_test, the_size_is_that_of_json_without_escapes) {
  const std::string input = R"({"a":[1,-20,{},[],"x",true,null],"b":{"c":""}})";
  EXPECT_EQ(api::document_size(api::json::parse(input).as_object()), std::ssize(input));
  body["data"] = std::string(1 << 20, '\1');
  EXPECT_TRUE(check_object_size(write));
  body["data"] = std::string(2 << 20, '\1');
  EXPECT_FALSE(check_object_size(write));
}

TEST_F(growth_test, an_oversized_object_can_only_shrink_or_be_deleted) {
  body = padded(object_bytes_max);
  EXPECT_EQ(check_object_size(write).error().code, 413);
  write.old_body = &before;
  write.subresource = "status";
  EXPECT_FALSE(check_object_size(write));
  before = padded(object_bytes_max + 1);
  EXPECT_TRUE(check_object_size(write));
  body = padded(object_bytes_max + 2);
  EXPECT_FALSE(check_object_size(write));
  write.deletes = true;
  EXPECT_TRUE(check_object_size(write));
}

TEST_F(growth_test, large_namespaces_stop_first_and_controllers_are_not_exempt) {
  write.in_process = true;
  write.user = "system:kube-controller-manager";
  EXPECT_FALSE(admitted(pressure::high));
  key.ns = "small";
  EXPECT_TRUE(admitted(pressure::high));
  EXPECT_FALSE(admitted(pressure::full));
}

TEST_F(growth_test, maintenance_works_at_every_level) {
  write.old_body = &before;
  EXPECT_FALSE(admitted(pressure::critical));
  for (const auto& next : {padded(10), padded(1100), padded(5000, 1)}) {
    body = next;
    EXPECT_TRUE(admitted(pressure::critical));
  }
  write.subresource = "status";
  body = padded(5000);
  EXPECT_TRUE(admitted(pressure::critical));
  body["status"] = padded(30'000);
  EXPECT_FALSE(admitted(pressure::high));
  body = padded(500'000);
  EXPECT_FALSE(admitted(pressure::critical));
}

struct ceiling_test : growth_test {
  ceiling_test() {
    before["metadata"] = api::json::object{{"generation", 9}};
    body = before;
    write.old_body = &before;
  }
  /// Another host with more room comes first.
  [[nodiscard]] bool admitted_at(std::uint64_t percent) const {
    const std::vector<capacity::restriction> list{
        {"a", capacity::resource::storage, pressure::full, 100 << 20, 100 << 20},
        {"b", capacity::resource::storage, pressure::critical, percent << 20, 100 << 20}};
    return check_capacity(write, 50 << 20, list).has_value();
  }
};

TEST_F(ceiling_test, small_edits_statuses_and_managers_stop_growing) {
  for (const auto& [field, value] : api::json::object{
           {"label", "x"}, {"status", padded(2000)}, {"metadata", {{"managedFields", api::json::array(17)}}}}) {
    body = before;
    body[field] = value;
    write.subresource = field == "status" ? "status" : "";
    EXPECT_TRUE(admitted_at(119)) << field;
    EXPECT_FALSE(admitted_at(120)) << field;
  }
}

TEST_F(ceiling_test, repairs_keep_working_but_cannot_carry_data) {
  body = padded(1000, 1);
  body["metadata"] = api::json::object{{"generation", 10}, {"managedFields", api::json::array(2, padded(100))}};
  EXPECT_TRUE(admitted_at(500));
  body["status"] = padded(500);
  EXPECT_TRUE(admitted_at(500));
  body["extra"] = true;
  EXPECT_FALSE(admitted_at(500));
  write.user = "system:node:a";
  EXPECT_TRUE(admitted_at(500));
  before = padded(70'000);
  body = padded(70'001);
  EXPECT_FALSE(admitted_at(500));
  write.deletes = true;
  EXPECT_TRUE(admitted_at(500));
}

TEST_F(ceiling_test, a_lease_can_change_its_holder_but_stays_small) {
  type = {"coordination.k8s.io", "leases"};
  body = padded(1100);
  EXPECT_TRUE(admitted_at(500));
  before = padded(2000);
  body = padded(2100);
  EXPECT_FALSE(admitted_at(500));
}

TEST_F(growth_test, essential_objects_have_a_bounded_reserve) {
  type = {"coordination.k8s.io", "leases"};
  EXPECT_TRUE(admitted(pressure::critical));
  EXPECT_FALSE(admitted(pressure::high, 200'000));
  type = {"", "pods"};
  EXPECT_TRUE(admitted(pressure::full));
  EXPECT_FALSE(admitted(pressure::critical));
  key.ns = "kube-system";
  EXPECT_TRUE(admitted(pressure::critical, 200'000));
  EXPECT_FALSE(admitted(pressure::full, 2'000'000));
}

} // namespace
} // namespace troupe::policies::pipeline
