#include "objects.hpp"
#include "policies/proxy/ingress/translation.hpp"

namespace troupe::policies::ingress {
namespace {

TEST(service_lookup, finds_tcp_ports_by_name_or_number) {
  const auto all = table_of({named("a/web", R"("spec": {"ports": [{"name": "81", "port": 80},
    {"name": "dns", "port": 53, "protocol": "UDP"}, {"name": "admin", "port": 81}]})")});
  const api::object_table no_slices;
  service_lookup lookup(all, no_slices);
  auto number = [&](const char* service, std::string_view reference) {
    return lookup.tcp_port({"a", service}, reference).port();
  };
  EXPECT_EQ(number("web", "admin"), 81);
  EXPECT_EQ(number("web", "81"), 81);
  EXPECT_EQ(number("web", "dns"), 0);
  EXPECT_EQ(number("missing", "80"), 0);
}

} // namespace
} // namespace troupe::policies::ingress
