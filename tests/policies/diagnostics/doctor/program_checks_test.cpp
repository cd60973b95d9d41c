#include "policies/diagnostics/doctor/host_checks.hpp"
#include "tests/policies/diagnostics/doctor/verdicts.hpp"

namespace troupe::policies::doctor {
namespace {

TEST(doctor_programs, each_program_is_listed_with_its_source) {
  const auto found = check_programs("/opt/t", {{"runc", "/opt/t/programs/runc", true},
                                               {"iptables", "/sbin/iptables"},
                                               {"nft", "/opt/t/programs/nft", true},
                                               {"wg", ""}});
  ASSERT_EQ(found.size(), 3U);
  EXPECT_EQ(found[0].message, "From the bundle in /opt/t: runc, nft");
  EXPECT_EQ(found[1].message, "From the host: /sbin/iptables");
  EXPECT_EQ(found[2].message, "Not installed: wg");
  EXPECT_EQ(verdicts(check_programs("", {{"runc", "/sbin/runc"}})), "programs=passed");
}

TEST(doctor_programs, missing_ca_certificates_are_a_warning) {
  EXPECT_EQ(check_authorities("/etc/ssl/cert.pem", true).status, verdict::passed);
  EXPECT_EQ(check_authorities("/mistyped.pem", false).status, verdict::warning);
  EXPECT_EQ(check_authorities("", false).status, verdict::warning);
}

TEST(program_checks, list_no_programs_if_the_node_runs_another_binary) {
  installation_facts found{.programs = {{"runc", "/sbin/runc"}}};
  EXPECT_EQ(check_installation(found).size(), 2U);
  found.node_binary = "/opt/old/troupe";
  ASSERT_EQ(check_installation(found).size(), 1U);
  EXPECT_TRUE(check_installation(found)[0].message.starts_with("The node runs /opt/old/troupe;"));
}

} // namespace
} // namespace troupe::policies::doctor
