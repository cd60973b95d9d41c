#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

TEST(printer_columns, cells_have_what_the_path_finds_if_it_has_the_type) {
  const auto declared = yaml_object(R"(additionalPrinterColumns:
- {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
- {name: Size, type: integer, jsonPath: .spec.size}
- {name: Since, type: date, jsonPath: .spec.since}
- {name: Wrong, type: boolean, jsonPath: .spec.size}
- {name: Broken, type: string, jsonPath: '.spec[x'})");
  const printer_columns columns(declared);
  auto body = backup("{size: 3, since: '2026-01-01T00:00:00Z'}");
  body["status"] = yaml("{conditions: [{type: A, status: 'False'}, {type: Ready, status: 'True'}]}");
  EXPECT_EQ(columns.cells({body, api::parse_time("2026-01-01T00:00:30Z").value()}),
            yaml("[b, 'True', 3, 30s, null, null]"));
  EXPECT_EQ(printer_columns({}).heads().back().name, "Age");
}

} // namespace
} // namespace troupe::policies::custom_resources
