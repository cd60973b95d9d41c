#include "policies/api/devices/held_claim.hpp"
#include "tests/policies/api/devices/devices.hpp"

namespace troupe::policies::dra {
namespace {

using names = std::set<std::string>;

TEST(held_claims, are_those_that_are_reserved_for_the_pod) {
  auto claim = stored("{'metadata':{'name':'c','namespace':'n','uid':'cu'},'status':{'reservedFor':[{'uid':'u'}],"
                      "'allocation':{'devices':{'results':[{'driver':'a.io'},{'driver':'b.io'}]}}}}");
  auto pod = stored("{'metadata':{'name':'p','namespace':'n','uid':'u'}}");
  EXPECT_EQ(hold(*pod, {"e", "", "c"}, *claim).value().drivers, (names{"a.io", "b.io"}));
  EXPECT_EQ(hold(*pod, {"e", "template", "c"}, *claim).error().message(),
            "ResourceClaim n/c was not created for Pod n/p (Pod is not owner)");
  EXPECT_EQ(hold(*stored("{'metadata':{'name':'q','uid':'v'}}"), {"e", "", "c"}, *claim).error().message(),
            "pod q (v) is not allowed to use ResourceClaim c (cu)");
}

TEST(held_claims, give_a_container_the_devices_of_its_requests_also_after_a_restart) {
  held_claim before{"n", "c", "cu", {"d.io"}, {"u"}, true, {{{"r/big"}, {"x"}}, {{"s"}, {"y"}}, {{}, {"z"}}}};
  auto held = held_claim::read(before.document());
  EXPECT_EQ(held.document(), before.document());
  auto of = [&](const std::string& use) {
    return cdi_devices_of(requests_used_by({}, written("{'resources':{'claims':[" + use + "]}}"), {"e", "", "c"}),
                          held);
  };
  EXPECT_EQ(of("{'name':'e'}"), (names{"x", "y", "z"}));
  EXPECT_EQ(of("{'name':'e','request':'r'}"), (names{"x", "z"}));
  EXPECT_EQ(of("{'name':'other'}"), names{});
}

} // namespace
} // namespace troupe::policies::dra
