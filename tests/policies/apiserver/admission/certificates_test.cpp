#include "policies/text/base64.hpp"
#include "tests/policies/apiserver/admission/world.hpp"
#include <set>

namespace troupe::policies::admission {
namespace {

/// Subject O=system:masters, CN=eve.
constexpr auto of_masters = "-----BEGIN CERTIFICATE REQUEST-----\n"
                            "MIHiMIGJAgEAMCcxFzAVBgNVBAoMDnN5c3RlbTptYXN0ZXJzMQwwCgYDVQQDDANl\n"
                            "dmUwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAATdf1IlaGemfhDzQzMBHg3IOEPj\n"
                            "v9sOKVvIUt0CUZ4kmdCSgGiNo4SQGuh96840ELoSLx91LHGJa1jC1Y2sdbFSoAAw\n"
                            "CgYIKoZIzj0EAwIDSAAwRQIhAJcFHHfGk7lJninoRWlxZ2+MWtmJOuyRAJpzQEEy\n"
                            "Pe7+AiB2xYqtCv0xgsLll0Tr4JHFureQCpMIywJkXLqclHZojw==\n"
                            "-----END CERTIFICATE REQUEST-----\n";
/// Subject O=staff, CN=system:masters.
constexpr auto named_masters = "-----BEGIN CERTIFICATE REQUEST-----\n"
                               "MIHkMIGLAgEAMCkxDjAMBgNVBAoMBXN0YWZmMRcwFQYDVQQDDA5zeXN0ZW06bWFz\n"
                               "dGVyczBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABN1/UiVoZ6Z+EPNDMwEeDcg4\n"
                               "Q+O/2w4pW8hS3QJRniSZ0JKAaI2jhJAa6H3rzjQQuhIvH3UscYlrWMLVjax1sVKg\n"
                               "ADAKBggqhkjOPQQDAgNIADBFAiEAwakRSUka0dCiYJqhVJcCvlgKzeRh/ubI2xbu\n"
                               "va9A+aUCIE426puag0Sz+028NeldPx02W+WWu70e54n8xAawMTLp\n"
                               "-----END CERTIFICATE REQUEST-----\n";

struct certificates_test : world, testing::Test {
  std::set<std::string> rights; ///< "approve example.com/robots"
  permission may = [this](auto verb, auto& type, auto, auto name) {
    return type.text() == "signers.certificates.k8s.io" && rights.contains(std::string(verb) + " " + std::string(name));
  };

  certificates_test() {
    about("certificates.k8s.io", "certificatesigningrequests", "CertificateSigningRequest");
    req.name = "x";
    req.ns = "";
    req.may = &may;
  }
  void ask(const std::string& signer, const std::string& pem) {
    body = {{"spec", api::json::object{{"signerName", signer}, {"request", text::encode_base64(pem)}}}};
    req.object = &body;
  }
};

TEST_F(certificates_test, nobody_asks_to_become_an_administrator) {
  constexpr auto signer = "kubernetes.io/kube-apiserver-client";
  ask(signer, of_masters);
  EXPECT_EQ(checked(), "certificatesigningrequests.certificates.k8s.io \"x\" is forbidden: use of "
                       "kubernetes.io/kube-apiserver-client signer with system:masters group is not allowed");
  ask(signer, named_masters);
  EXPECT_EQ(checked(), "") << "a name is no group";
  ask("example.com/robots", of_masters);
  EXPECT_EQ(checked(), "") << "another signer decides for itself";
  ask(signer, "nonsense");
  EXPECT_NE(checked(), "");
}

TEST_F(certificates_test, writing_the_trust_bundle_of_a_signer_needs_attest) {
  about("certificates.k8s.io", "clustertrustbundles", "ClusterTrustBundle");
  req.name = "x";
  req.may = &may;
  const std::string denied = "clustertrustbundles.certificates.k8s.io \"x\" is forbidden: user not permitted to attest "
                             "for signerName \"example.com/ca\"";
  set(R"({"spec":{"trustBundle":"a"}})");
  EXPECT_EQ(checked(), "");
  set(R"({"metadata":{},"spec":{"signerName":"example.com/ca","trustBundle":"a"}})");
  rights = {"sign example.com/ca", "attest example.com/other"};
  EXPECT_EQ(checked(), denied);
  for (const auto* right : {"attest example.com/ca", "attest example.com/*"}) {
    rights = {right};
    EXPECT_EQ(checked(), "");
  }
  rights = {};
  req.what = operation::update;
  set_old(R"({"metadata":{"finalizers":["orphan"]},"spec":{"signerName":"example.com/ca","trustBundle":"a"}})");
  EXPECT_EQ(checked(), "") << "the garbage collector removes a finalizer";
  set_old(R"({"metadata":{"labels":{"a":"b"}},"spec":{"signerName":"example.com/ca","trustBundle":"a"}})");
  EXPECT_EQ(checked(), denied) << "labels decide which pods trust the bundle";
}

TEST_F(certificates_test, approving_and_signing_need_a_right_on_the_signer) {
  req.what = operation::update;
  set_old(R"({"spec":{"signerName":"example.com/robots"},"status":{}})");
  set(R"({"spec":{"signerName":"example.com/robots"},"status":{"certificate":"YQ=="}})");
  struct {
    std::string subresource, verb, refusal;
  } table[] = {{"approval", "approve", "user not permitted to approve requests with signerName \"example.com/robots\""},
               {"status", "sign", "user not permitted to sign requests with signerName \"example.com/robots\""}};
  for (auto& line : table) {
    req.subresource = line.subresource;
    rights = {line.verb + " example.com/others", "view example.com/robots"};
    EXPECT_EQ(checked(), "certificatesigningrequests.certificates.k8s.io \"x\" is forbidden: " + line.refusal);
    rights = {line.verb + " example.com/robots"};
    EXPECT_EQ(checked(), "");
    rights = {line.verb + " example.com/*"};
    EXPECT_EQ(checked(), "");
  }
  rights = {};
  set(R"({"metadata":{"labels":{"a":"b"}},"spec":{"signerName":"example.com/robots"},"status":{}})");
  EXPECT_EQ(checked(), "") << "nothing was signed";
}

} // namespace
} // namespace troupe::policies::admission
