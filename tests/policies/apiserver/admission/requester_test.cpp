#include "policies/apiserver/registry/kind.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::admission {

TEST(requester, only_the_sender_is_named) {
  const auto note_requester = kinds::of({"certificates.k8s.io", "v1", "CertificateSigningRequest"}).sent_by;
  auto parse = [](std::string_view text) { return api::json::parse(text).as_object(); };
  auto body = parse(R"({"spec":{"username":"root","uid":"0","groups":["system:masters"],"extra":{"k":["v"]}}})");
  note_requester({"u", {"g"}}, body);
  EXPECT_EQ(body, parse(R"({"spec":{"username":"u","groups":["g"]}})"));
  note_requester({"u", {}, "7", {{"k", {"v"}}}}, body);
  EXPECT_EQ(body, parse(R"({"spec":{"username":"u","groups":[],"uid":"7","extra":{"k":["v"]}}})"));
}

} // namespace troupe::policies::admission
