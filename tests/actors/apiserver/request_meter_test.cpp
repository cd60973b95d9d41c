#include "actors/apiserver/request_meter.hpp"
#include <gmock/gmock.h>

namespace troupe::actors::apiserver {

TEST(request_meter, drops_the_series_of_a_deleted_type) {
  using policies::schema::registry;
  request_meter meter;
  meter.answered(registry::hold(registry::shared_builtin(), "apps", "v1", "daemonsets"), call{}, 417, {});
  EXPECT_THAT(metrics::instruments::instance().page(), testing::HasSubstr("code=\"417\""));
  meter.forget("daemonsets.apps");
  EXPECT_THAT(metrics::instruments::instance().page(), testing::Not(testing::HasSubstr("code=\"417\"")));
}

TEST(request_meter, records_the_remaining_lifetime_of_valid_certificates) {
  request_meter meter;
  net::tls::identity certificate;
  certificate.not_after = 3000;
  meter.note_certificate(certificate, {});
  certificate.verified = true;
  meter.note_certificate(certificate, {});
  const auto page = metrics::instruments::instance().page("apiserver_client_certificate");
  EXPECT_THAT(page, testing::HasSubstr("{le=\"1800\"} 0\n"));
  EXPECT_THAT(page, testing::HasSubstr("{le=\"3600\"} 1\n"));
}

TEST(request_meter, lets_earlier_types_go_and_counts_on) {
  using policies::schema::registry;
  request_meter meter;
  std::vector<std::weak_ptr<const registry>> seen;
  for (int i = 0; i < 3; ++i) {
    const auto types = registry::extended({});
    meter.answered(registry::hold(types, "", "v1", "podtemplates"), call{}, 418, {});
    seen.push_back(types);
  }
  EXPECT_TRUE(seen[0].expired() && seen[1].expired());
  EXPECT_THAT(metrics::instruments::instance().page("apiserver_request_total"),
              testing::ContainsRegex("code=\"418\"[^\n]* 3\n"));
}

} // namespace troupe::actors::apiserver
