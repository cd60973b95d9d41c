#include "actors/apiserver/handlers/view.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::apiserver {
namespace {

TEST(admission_view, drops_an_object_whose_whole_life_the_informer_has_missed) {
  admission_view view;
  view.put(namespaces_type, api::object::parse(R"({"metadata":{"name":"brief"}})", 5));
  view.apply({namespaces_type, false, 4, {}, api::object_table()});
  EXPECT_TRUE(view.find(namespaces_type, {"", "brief"}));
  view.apply({namespaces_type, false, 6, {}, api::object_table()});
  EXPECT_FALSE(view.find(namespaces_type, {"", "brief"}));
}

} // namespace
} // namespace troupe::actors::apiserver
