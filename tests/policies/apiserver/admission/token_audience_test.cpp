#include "tests/policies/apiserver/admission/world.hpp"

namespace troupe::policies::admission {
namespace {

struct token_audience_test : world, testing::Test {
  std::string granted; ///< an audience that a role allows the node
  permission may = [this](auto verb, auto& type, auto ns, auto name) {
    return verb == "request-serviceaccounts-token-audience" && type.resource == granted && ns == "n" && name == "robot";
  };

  token_audience_test() {
    req.by = {"system:node:m", {"system:nodes"}};
    about("", "serviceaccounts", "ServiceAccount");
    req.subresource = "token";
    req.name = "robot";
    req.may = &may;
    pods["p"] = make(R"({"metadata":{"name":"p","uid":"u"},"spec":{"nodeName":"m","volumes":[{"projected":{"sources":[
        {"configMap":{}},{"serviceAccountToken":{"path":"t","audience":"vault"}}]}}]}})");
  }
  std::string asks_for(const std::string& audiences) {
    set(R"({"spec":{"boundObjectRef":{"apiVersion":"v1","kind":"Pod","name":"p","uid":"u"},"audiences":)" + audiences +
        "}}");
    return mutated();
  }
};

TEST_F(token_audience_test, a_node_gets_tokens_for_what_its_pods_name) {
  EXPECT_EQ(asks_for(R"(["vault"])"), "");
  EXPECT_EQ(asks_for(R"(["bank"])"),
            "serviceaccounts \"robot\" is forbidden: audience \"bank\" not found in pod spec volume, system:node:m is "
            "not authorized to request tokens for this audience");
  EXPECT_NE(asks_for("[]"), "") << "no volume has a token for the API server";
  EXPECT_EQ(asks_for(R"(["vault","bank"])"),
            "serviceaccounts \"robot\" is forbidden: node may only request 0 or 1 audiences");
}

TEST_F(token_audience_test, a_node_gets_tokens_for_the_drivers_of_its_pods) {
  pods["p"] = make(R"({"metadata":{"name":"p","uid":"u"},"spec":{"nodeName":"m","volumes":[
    {"name":"v","persistentVolumeClaim":{"claimName":"c"}},{"name":"w","csi":{"driver":"e"}}]}})");
  auto next = [&] {
    std::string out;
    for (auto& each : references_beyond(req, *this))
      out += each.type.resource + "/" + each.key.name + " ";
    return out;
  };
  EXPECT_NE(asks_for(R"(["bank"])"), "");
  EXPECT_EQ(next(), "persistentvolumeclaims/c csidrivers/e ");
  claims["c"] = make(R"({"metadata":{"name":"c"},"spec":{"volumeName":"pv"}})");
  volumes["pv"] = make(R"({"metadata":{"name":"pv"},"spec":{"csi":{"driver":"d"}}})");
  EXPECT_EQ(next(), "persistentvolumeclaims/c persistentvolumes/pv csidrivers/d csidrivers/e ");
  drivers["d"] = make(R"({"metadata":{"name":"d"},"spec":{"tokenRequests":[{"audience":"bank"}]}})");
  drivers["e"] = make(R"({"metadata":{"name":"e"},"spec":{"tokenRequests":[{"audience":"shop"}]}})");
  EXPECT_EQ(asks_for(R"(["bank"])"), "");
  EXPECT_EQ(asks_for(R"(["shop"])"), "");
  EXPECT_NE(asks_for(R"(["vault"])"), "");
}

TEST_F(token_audience_test, a_role_can_allow_others) {
  granted = "bank";
  EXPECT_EQ(asks_for(R"(["bank"])"), "");
  EXPECT_NE(asks_for(R"(["shop"])"), "");
}

TEST_F(token_audience_test, others_than_nodes_ask_for_anything) {
  req.by = {"somebody", {}};
  EXPECT_EQ(asks_for(R"(["bank","shop"])"), "");
}

} // namespace
} // namespace troupe::policies::admission
