#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

std::string verdict_of(std::string_view expression) {
  auto device = describe_device(
      "d.io", written("{'attributes':{'model':{'string':'x1'},'fast':{'bool':true},'e.io/slots':{'int':4},"
                      "'firmware':{'version':'1.10.0'}},'capacity':{'memory':{'value':'2Gi'}}}"));
  auto compiled = selector::compile(expression);
  if (!compiled) return compiled.error().message();
  if (compiled->too_complex()) return "too complex";
  std::uint64_t spent = 0;
  auto matches = compiled->matches(device, spent);
  return !matches ? matches.error().message() : *matches ? "true" : "false";
}

TEST(device_selector, sees_driver_attributes_and_capacity) {
  for (auto expression :
       {"device.driver == 'd.io' && !device.allowMultipleAllocations", "device.attributes['d.io'].fast",
        "device.attributes['d.io'].model.startsWith('x')", "device.attributes['e.io'].slots > 3",
        "device.attributes['d.io'].firmware.isGreaterThan(semver('1.9.0'))",
        "device.attributes['d.io'].firmware == semver('1.10.0')",
        "device.capacity['d.io'].memory == quantity('2048Mi')",
        "device.capacity['d.io'].memory.compareTo(quantity('2G')) > 0", "!has(device.attributes['unknown.io'].model)",
        "!('memory' in device.capacity['unknown.io'])", "device.attributes['d.io'].?colour.orValue('red') == 'red'",
        "cel.bind(own, device.attributes['d.io'], own.fast && cel.bind(m, own.model, m == 'x1'))"})
    EXPECT_EQ(verdict_of(expression), "true") << expression;
  EXPECT_EQ(verdict_of("device.attributes['e.io'].slots > 4"), "false");
}

TEST(device_selector, says_what_is_wrong) {
  EXPECT_THAT(verdict_of("device.colour"),
              testing::StartsWith("compilation failed: ERROR: <input>:1:7: undefined field"));
  EXPECT_THAT(verdict_of("cel.bind(1, 2, true)"), testing::HasSubstr("must be simple identifiers"));
  EXPECT_EQ(verdict_of("device.driver"), "must evaluate to bool or the unknown type, not string");
  EXPECT_EQ(verdict_of("device.attributes['d.io'].model"), "the result is not a bool");
  EXPECT_EQ(verdict_of("device.attributes['unknown.io'].model == 'x'"), "no such key: model");
  EXPECT_EQ(verdict_of("device.attributes.all(a, device.attributes.all(b, device.attributes.all(c, "
                       "device.attributes.all(d, a + b != c + d))))"),
            "too complex");
}

} // namespace
} // namespace troupe::policies::dra
