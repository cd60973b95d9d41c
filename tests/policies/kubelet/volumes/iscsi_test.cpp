#include "policies/kubelet/volumes/iscsi.hpp"
#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

iscsi_disk disk_with(std::string_view more) {
  auto spec = R"({"iscsi":{"targetPortal":"10.0.0.1","iqn":"iqn.test:a","lun":2)" + std::string(more) + "}}";
  return iscsi_disk_of(
      *api::object::make({{"metadata", api::json::object{{"name", "v"}}}, {"spec", api::json::parse(spec)}}));
}
std::vector<std::string> lines_of(const std::vector<tolerant_command>& all) {
  std::vector<std::string> out;
  for (auto& each : all)
    out.push_back(fmt::format("{}", fmt::join(each.words.words(), " ")));
  return out;
}

TEST(iscsi, a_disk_appears_by_each_of_its_portals) {
  auto disk = disk_with(R"(,"portals":["10.0.0.2:3261","[fd00::1]"])");
  EXPECT_EQ(disk.portals, (std::vector<std::string>{"10.0.0.1:3260", "10.0.0.2:3261", "[fd00::1]:3260"}));
  EXPECT_EQ(device_name(disk, disk.portals[1]), "ip-10.0.0.2:3261-iscsi-iqn.test:a-lun-2");
  auto again = iscsi_disk::of_record(disk.record());
  EXPECT_EQ(again.portals, disk.portals);
  EXPECT_EQ(again.lun, 2);
}

TEST(iscsi, discovers_logs_in_and_out) {
  auto disk = disk_with("");
  auto portal = disk.portals.front();
  EXPECT_EQ(lines_of(login_commands(disk, portal, {})),
            (std::vector<std::string>{
                "iscsiadm -m discoverydb -t sendtargets -p 10.0.0.1:3260 -I default -o new",
                "iscsiadm -m discoverydb -t sendtargets -p 10.0.0.1:3260 -I default --discover",
                "iscsiadm -m node -p 10.0.0.1:3260 -T iqn.test:a -I default --login",
                "iscsiadm -m node -p 10.0.0.1:3260 -T iqn.test:a -I default -o update -n node.startup -v manual"}));
  EXPECT_EQ(lines_of(logout_commands(disk)).front(),
            "iscsiadm -m node -p 10.0.0.1:3260 -T iqn.test:a -I default --logout");
}

TEST(iscsi, proves_who_it_is_before_it_logs_in) {
  auto disk = disk_with(R"(,"chapAuthSession":true,"initiatorName":"iqn.me:b")");
  auto lines =
      lines_of(login_commands(disk, disk.portals.front(), {{"node.session.auth.username", "u"}, {"other", "x"}}));
  auto place = [&](std::string_view part) {
    auto found = std::ranges::find_if(lines, [&](auto& line) { return line.find(part) != line.npos; });
    return found - lines.begin();
  };
  EXPECT_LT(place("-I 10.0.0.1:3260:v -o update -n iface.initiatorname -v iqn.me:b"), place("--discover"));
  EXPECT_LT(place("-n node.session.auth.authmethod -v CHAP"), place("-n node.session.auth.username -v u"));
  EXPECT_LT(place("-n node.session.auth.username -v u"), place("--login"));
}

} // namespace
} // namespace troupe::policies::volumes
