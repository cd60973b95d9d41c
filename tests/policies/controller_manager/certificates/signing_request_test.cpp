#include "policies/controller_manager/certificates/signing_request.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/text/base64.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono_literals;

struct signing_request : testing::Test {
  world w;
  certificate_wish wish{"jane", {"team"}, {}};
  std::string made; ///< what was asked for last
  certificate_maker maker{[this](auto&) { return error_or<certificate_wish>(wish); },
                          [this](auto& request, auto& use, auto lifetime) -> error_or<std::string> {
                            made = fmt::format("{} {} {} {} h", request, use.usages, use.extended,
                                               std::chrono::duration_cast<std::chrono::hours>(lifetime).count());
                            return "CERTIFICATE";
                          },
                          [this](auto&) { return std::optional(w.now + 10min); }};

  void ask(std::string_view signer, std::string_view usages, std::string_view condition = "Approved") {
    auto body = document(fmt::format("{{'metadata':{{'name':'r'}},'spec':{{'signerName':'{}','usages':[{}],"
                                     "'expirationSeconds':7200}},'status':{{}}}}",
                                     signer, usages));
    body["spec"].as_object()["request"] = text::encode_base64("REQUEST");
    if (!condition.empty())
      set_condition(body["status"].as_object(), {std::string(condition), "True", "", ""}, w.now, update_time::present);
    w.put(signing_requests_type, std::move(body));
    w.run(next());
  }
  plan next() { return plan_signing_request(w.table(signing_requests_type), maker, {"", "r"}, w.now); }
  /// The certificate, or why there is none.
  std::string answer() {
    auto& status = w.table(signing_requests_type).find({"", "r"})->status();
    auto* failed = condition(status, "Failed");
    return failed ? std::string(api::string_at(*failed, {"message"}))
                  : text::decode_base64(api::string_at(status, {"certificate"})).value();
  }
};

constexpr std::string_view client = "kubernetes.io/kube-apiserver-client",
                           kubelet = "kubernetes.io/kube-apiserver-client-kubelet",
                           serving = "kubernetes.io/kubelet-serving";

TEST_F(signing_request, what_is_approved_is_signed) {
  ask(client, "'client auth','digital signature'", "");
  EXPECT_EQ(answer(), "");
  ask("example.com/mine", "'client auth'");
  EXPECT_EQ(answer(), "") << "others sign that";
  ask(client, "'client auth','digital signature'");
  EXPECT_EQ(answer(), "CERTIFICATE");
  EXPECT_EQ(made, "REQUEST digitalSignature clientAuth 2 h");
  EXPECT_TRUE(next().idle());
}

TEST_F(signing_request, each_signer_gives_what_it_is_for) {
  struct sample {
    certificate_wish wish;
    std::string_view signer, usages, answer;
  };
  const certificate_wish node{"system:node:a", {"system:nodes"}, {}}, server{"system:node:a", {"system:nodes"}, {"a"}};
  const std::string_view in = "'digital signature','client auth'", out = "'digital signature','server auth'";
  for (auto& c : std::vector<sample>{
           {wish, client, "'server auth'", "invalid usage for client certificate: server auth"},
           {wish, client, "'digital signature'", "missing required usage for client certificate: client auth"},
           {node, kubelet, in, "CERTIFICATE"},
           {wish, kubelet, in, "subject organization is not system:nodes"},
           {server, kubelet, in, "DNS subjectAltNames are not allowed"},
           {node, kubelet, out, "usages did not match [client auth digital signature key encipherment]"},
           {server, serving, out, "CERTIFICATE"},
           {node, serving, out, "DNS or IP subjectAltName is required"},
           {{"a", {"system:nodes"}, {"a"}}, serving, out, "subject common name does not begin with system:node:"},
           {wish, "kubernetes.io/legacy-unknown", "'code signing'", "CERTIFICATE"},
           {{"system:node:a", {"system:nodes"}, {"1.node.troupe.internal"}},
            serving,
            out,
            "certificates for the cluster's own node names are issued only when a node joins"},
           {{"x", {"troupe:control-plane"}, {}},
            client,
            "'client auth'",
            "certificates for the cluster's own node names are issued only when a node joins"},
       }) {
    wish = c.wish;
    ask(c.signer, c.usages);
    EXPECT_EQ(answer(), c.answer) << c.signer << " for " << c.wish.common_name;
  }
}

TEST_F(signing_request, requests_do_not_stay) {
  auto left = [&](std::string_view condition) {
    ask("example.com/mine", "'client auth'", condition);
    return next().requeue_after;
  };
  EXPECT_EQ(left(""), api::duration(24h));
  EXPECT_EQ(left("Denied"), api::duration(1h));
  ask(client, "'client auth'");
  EXPECT_EQ(next().requeue_after, api::duration(10min)) << "no longer than the certificate";
  w.now += 2h;
  w.run(next());
  EXPECT_TRUE(w.table(signing_requests_type).empty());
}

} // namespace

} // namespace troupe::policies::controllers
