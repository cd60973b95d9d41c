#include "tests/policies/apiserver/pod_security/pods.hpp"

namespace troupe::policies::pod_security {
namespace {

TEST(confinement_test, app_armor_is_not_turned_off) {
  const std::string off = R"({"appArmorProfile":{"type":"Unconfined"}})";
  const std::string annotation = "container.apparmor.security.beta.kubernetes.io/";
  expect_all(app_armor,
             {{containers({R"({"appArmorProfile":{"type":"RuntimeDefault"}})"}), "",
               "{\"" + annotation + "a\":\"localhost/x\",\"other\":\"unconfined\"}"},
              {containers({off}), "forbidden AppArmor profile: container \"a\" must not set AppArmor profile type to "
                                  "\"Unconfined\""},
              {containers({off, off}, "\"securityContext\":" + off),
               "forbidden AppArmor profile: pod and containers \"a\", \"b\" must not set AppArmor profile type to "
               "\"Unconfined\""},
              {containers({off}),
               "forbidden AppArmor profiles: container \"a\" and annotation must not set AppArmor profile type to "
               "\"Unconfined\", \"" +
                   annotation + "b=\"unconfined\"\"",
               "{\"" + annotation + "b\":\"unconfined\"}"}});
}

TEST(confinement_test, selinux_options_stay_those_of_containers) {
  auto options = [](const std::string& text) { return "{\"seLinuxOptions\":{" + text + "}}"; };
  expect_all(
      selinux,
      {{containers({options(R"("type":"container_t","level":"s0:c1")")}), ""},
       {containers({options(R"("type":"spc_t")")}),
        "seLinuxOptions: container \"a\" set forbidden securityContext.seLinuxOptions: type \"spc_t\""},
       {containers({options(R"("role":"r")"), options(R"("type":"b")")},
                   "\"securityContext\":" + options(R"("type":"a","user":"u")")),
        "seLinuxOptions: pod and containers \"a\", \"b\" set forbidden securityContext.seLinuxOptions: types \"a\", "
        "\"b\"; user may not be set; role may not be set"}});
  auto engine = containers({options(R"("type":"container_engine_t")")});
  EXPECT_NE(said(selinux, engine), "");
  EXPECT_EQ(said(selinux_31, engine), "");
}

} // namespace
} // namespace troupe::policies::pod_security
