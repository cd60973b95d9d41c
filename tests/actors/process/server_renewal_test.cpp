#include "actors/cluster/lifecycle/certificate_renewal.hpp"
#include "actors/cluster/lifecycle/node_join.hpp"
#include "actors/process/servers.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"
#include <algorithm>

namespace troupe::actors::cluster {
namespace {

TEST(server_renewal_test, the_api_servers_certificate_is_made_anew_for_the_same_names_and_kept) {
  machine m;
  m.config.control_plane = true;
  m.config.node_id = 1;
  auto keys = open_pki(m.config, local_host());
  ASSERT_TRUE(keys.has_value()) << keys.error();
  auto how = local_renewal(m.config, *keys, local_certificate::server, local_host());
  EXPECT_EQ(how.current.certificate_pem, keys->server.certificate_pem);
  auto holder = certificates::key::make_ec().value();
  auto got = how.ask(certificates::make_signing_request(holder, how.common_name).value());
  ASSERT_TRUE(got.has_value()) << got.error();
  auto old = certificates::inspect(keys->server.certificate_pem).value();
  auto fresh = certificates::inspect(got->certificate_pem).value();
  EXPECT_NE(fresh.serial, old.serial);
  EXPECT_EQ(fresh.dns_names, old.dns_names);
  EXPECT_EQ(fresh.ip_addresses, old.ip_addresses);
  EXPECT_TRUE(certificates::verify(got->certificate_pem, keys->authority_pem, certificates::purpose::server,
                                   std::chrono::system_clock::now())
                  .has_value());
  EXPECT_TRUE(api_context({got->certificate_pem, holder}, keys->authority_pem).has_value());
  auto kept = how.keep({got->certificate_pem, holder});
  ASSERT_TRUE(kept.has_value()) << kept.error();
  EXPECT_EQ(open_pki(m.config, local_host()).value().server.certificate_pem, got->certificate_pem)
      << "the next start shows it";
  EXPECT_FALSE(how.ask("no request").has_value());
}

} // namespace
} // namespace troupe::actors::cluster
