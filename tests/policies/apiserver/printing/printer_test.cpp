#include "policies/apiserver/printing/table.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::printing {

namespace {

TEST(printer, kinds_without_columns_show_name_and_creation) {
  auto shown = default_columns();
  ASSERT_EQ(shown.size(), 2u);
  EXPECT_EQ(shown[0].name, "Name");
  EXPECT_EQ(shown[1].name, "Created At");
  json::object body{{"metadata", {{"name", "x"}, {"creationTimestamp", "2026-11-22T11:00:00Z"}}}};
  EXPECT_EQ(shown[1].cell({body, {}}), "2026-11-22T11:00:00Z");
}

} // namespace

} // namespace troupe::policies::printing
