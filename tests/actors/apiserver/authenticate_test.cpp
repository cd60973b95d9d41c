#include "actors/apiserver/auth/authenticate.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

/// Knows one token.
struct one_token final : token_authority {
  grant issue(const api::object&, const std::vector<std::string>&, std::int64_t, const api::json::object*, node_claim,
              api::time_point) const override {
    return {};
  }
  std::optional<token_identity> verify(std::string_view token, const std::vector<std::string>&,
                                       api::time_point) const override {
    if (token != "right") return std::nullopt;
    return token_identity{.who = {"system:serviceaccount:a:robot", "", {"system:authenticated"}, {}}};
  }
  std::string key_set() const override { return {}; }
  std::string issuer() const override { return {}; }
  std::string discovery_document() const override { return {}; }
};

struct authenticate_test : api_fixture {};

TEST_F(authenticate_test, the_first_credential_that_is_good_counts) {
  tokens = std::make_shared<one_token>();
  start_api();
  const net::tls::identity none{}, good{true, true, "", "jane", {}, {}}, foreign{true, false, "no", "jane", {}, {}};
  const net::tls::identity two_uids{true, true, "", "jane", {}, {}, {"1", "2"}};
  struct test_case {
    const char* name;
    net::tls::identity certificate;
    const char* authorization;
    std::string who; ///< empty: 401
  };
  const std::string robot = "system:serviceaccount:a:robot", nobody = "system:anonymous";
  for (auto& c : {test_case{"nothing is shown", none, "", nobody},
                  {"a certificate of ours", good, "", "jane"},
                  {"a certificate of ours beside a wrong token", good, "Bearer wrong", "jane"},
                  {"a certificate with two UIDs", two_uids, "", ""},
                  {"a token", none, "Bearer right", robot},
                  {"a token in other letters and spaces", none, "bearer   right", robot},
                  {"a wrong token", none, "Bearer wrong", ""},
                  {"somebody else's certificate", foreign, "", ""},
                  {"somebody else's certificate beside a token of ours", foreign, "Bearer right", robot},
                  {"somebody else's certificate beside a wrong token", foreign, "Bearer wrong", ""}}) {
    net::http::request r;
    if (*c.authorization) r.fields.set("Authorization", c.authorization);
    auto peer = std::make_shared<net::http::peer>();
    peer->certificate = c.certificate;
    r.peer = std::move(peer);
    auto found = authenticate(r, *context);
    EXPECT_EQ(found ? found->who.name : "", c.who) << c.name;
    EXPECT_EQ(entry->knows(r), !c.who.empty() && c.who != nobody) << c.name;
  }
}

} // namespace
} // namespace troupe::actors::apiserver
