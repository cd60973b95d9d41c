#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/table_output.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

TEST(KubectlTableOutput, CellsStayOnTheirLine) {
  const auto table =
      parse_json(R"({"columnDefinitions":[{"name":"Name","format":"name"},{"name":"Wide","priority":1},{"name":"Note"}],
    "rows":[{"cells":["a",1,"one\ntwo"],"object":{"metadata":{"namespace":"n","labels":{"x/y":"z"}}}}]})");
  EXPECT_EQ(table_lines(table, {.with_namespace = true, .kind = "pod", .label_columns = {"x/y"}}),
            "NAMESPACE\tNAME\tNOTE\tY\nn\tpod/a\tone...\tz\n");
  EXPECT_EQ(table_lines(table, {.headers = false, .wide = true}), "a\t1\tone...\n");
}

TEST(KubectlTableOutput, SortsNamesByBytesAndQuantitiesByValue) {
  const auto objects = parse_json(R"([{"name":"a10","size":"1Gi"},{"name":"a9","size":"200Mi"},{"name":"b"}])");
  EXPECT_EQ(order_by(view(objects).items(), ".name"), (std::vector<std::size_t>{0, 1, 2}));
  EXPECT_EQ(order_by(view(objects).items(), "{.size}"), (std::vector<std::size_t>{2, 1, 0}));
  EXPECT_THROW(std::ignore = order_by(view(objects).items(), "none"), failure);
  EXPECT_EQ(custom_column_lines({view(objects).item(2)}, "N:name,S:.size", true), "N\tS\nb\t<none>\n");
}

} // namespace
} // namespace troupe::policies::kubectl
