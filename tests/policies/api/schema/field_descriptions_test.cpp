#include "policies/api/schema/openapi_schema.hpp"
#include "policies/api/schema/registry.hpp"
#include <gtest/gtest.h>
#include <set>
#include <string>

namespace troupe::policies::schema {
namespace {

const type_info& described_type(const std::string& name) { return *registry::builtin().type("io.k8s.api." + name); }

TEST(field_descriptions, cover_every_type_and_field) {
  const auto& all = field_descriptions::builtin();
  for (const auto& type : registry::builtin().types()) {
    EXPECT_TRUE(all.text_of(type).ends_with('.')) << type.name << " needs a sentence in tables/descriptions";
    for (const auto& field : type.fields)
      EXPECT_TRUE(all.text_of(type, field.name).ends_with('.'))
          << type.name << "." << field.name << " needs a sentence in tables/descriptions";
  }
}

TEST(field_descriptions, are_all_in_use) {
  const auto& all = field_descriptions::builtin();
  std::set<const field_descriptions::entry*> used;
  for (const auto& type : registry::builtin().types()) {
    used.insert(all.find(type));
    for (const auto& field : type.fields)
      used.insert(all.find(type, field.name));
  }
  for (const auto& entry : all.entries())
    EXPECT_TRUE(used.contains(&entry)) << entry.name.group << "." << entry.name.type << "." << entry.name.field
                                       << " does not exist, or is described twice";
}

TEST(field_descriptions, prefer_a_type_to_embedded_types_and_patterns) {
  field_descriptions all;
  all.add("core", "# Comment: ignored.\n"
                  "*Probe\n  exec: Pattern.\n  periodSeconds: Period.\n"
                  "ProbeHandler: Handler.\n  exec: Embedded.\n  grpc: Hidden.\n"
                  "Probe\n  grpc: Own: with a colon.\n");
  all.add("", "*\n  periodSeconds: Any period.\n");
  const auto& probe = described_type("core.v1.Probe");
  EXPECT_EQ(all.text_of(probe, "grpc"), "Own: with a colon.");
  EXPECT_EQ(all.text_of(probe, "exec"), "Embedded.");
  EXPECT_EQ(all.text_of(probe, "periodSeconds"), "Period.");
  EXPECT_EQ(all.text_of(described_type("autoscaling.v2.HPAScalingPolicy"), "periodSeconds"), "Any period.");
  EXPECT_EQ(all.find(probe), nullptr);
}

TEST(field_descriptions, are_shared_within_a_block_but_not_between_groups) {
  field_descriptions all;
  all.add("core", "EndpointPort ServicePort: A port.\n  name: Its name.\n");
  EXPECT_EQ(all.text_of(described_type("core.v1.EndpointPort")), "A port.");
  EXPECT_EQ(all.text_of(described_type("core.v1.ServicePort"), "name"), "Its name.");
  EXPECT_EQ(all.find(described_type("discovery.v1.EndpointPort"), "name"), nullptr);
}

} // namespace
} // namespace troupe::policies::schema
