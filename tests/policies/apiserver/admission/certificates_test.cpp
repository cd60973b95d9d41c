#include "policies/api/trust_anchors.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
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

std::string der_value(char tag, const std::string& content) {
  const auto size = static_cast<char>(content.size());
  return (content.size() < 128 ? std::string{tag, size} : std::string{tag, '\x81', size}) + content;
}

std::string name_entry(char attribute, const std::string& value) {
  return der_value(0x31, der_value(0x30, der_value(0x06, {'\x55', '\x04', attribute}) + value));
}
std::string common_name(const std::string& name) { return name_entry(0x03, der_value(0x0c, name)); }
std::string organization(const std::string& value) { return name_entry(0x0a, value); }

/// Replaces the subject of a request. Admission does not verify the signature.
std::string with_subject(const std::string& entries) {
  const auto der = trust::parse_pem(of_masters).at(0).der;
  const auto information = der.substr(6, 3) + der_value(0x30, entries) + der.substr(50, 93);
  return trust::encode_pem("CERTIFICATE REQUEST", der_value(0x30, der_value(0x30, information) + der.substr(143, 12) +
                                                                      der_value(0x03, std::string(2, '\0'))));
}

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

TEST_F(certificates_test, no_encoding_hides_the_group_of_administrators) {
  constexpr auto signer = "kubernetes.io/kube-apiserver-client";
  const std::string group = "system:masters";
  std::string utf16;
  for (const char each : group)
    utf16 += {'\0', each};
  ask(signer, with_subject(organization(der_value(0x0c, "staff"))));
  EXPECT_EQ(checked(), "");
  for (const auto& value : {der_value(0x0c, group), der_value(0x1e, utf16), "\x0c\x81\x0e" + group}) {
    ask(signer, with_subject(organization(value)));
    EXPECT_TRUE(checked().ends_with("system:masters group is not allowed")) << text::to_hex(value);
  }
  const auto hidden = text::replace_all(of_masters, "CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST");
  ask(signer, hidden + named_masters);
  EXPECT_NE(checked(), "") << "the signer reads the first block";
}

TEST_F(certificates_test, a_node_requests_kubelet_certificates_only_for_itself) {
  req.by = {"system:node:m", {"system:nodes"}};
  const auto own = common_name("system:node:m"), other = common_name("system:node:n");
  for (const auto* signer : {"kubernetes.io/kubelet-serving", "kubernetes.io/kube-apiserver-client-kubelet"}) {
    ask(signer, with_subject(own));
    EXPECT_EQ(mutated(), "");
    for (const auto& entries : {other, own + other, other + own}) {
      ask(signer, with_subject(entries));
      EXPECT_TRUE(mutated().ends_with("can only create a node CSR with CN=system:node:m"));
    }
  }
  ask("example.com/robots", with_subject(other));
  EXPECT_EQ(mutated(), "");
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
