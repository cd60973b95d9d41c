#include "actors/apiserver/auth/service_tokens.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/text/base64.hpp"
#include "tests/support/api_fixture.hpp"

namespace troupe::actors::apiserver {
namespace {

using namespace std::chrono_literals;
const resource_path accounts{"", "v1", "serviceaccounts"}, reviews{"authentication.k8s.io", "v1", "tokenreviews"};

struct token_request_test : api_fixture {
  void SetUp() override {
    tokens =
        std::make_shared<service_tokens>("https://issuer", *net::certificates::key::make_ec(),
                                         std::vector<net::certificates::key>{}, net::certificates::system_random());
    start_api();
    own(sys.spawn(controller::controller, controller::service_account(), env, dir, controller::controller_config{}));
    pass(500ms);
    auto made = call(create(admin(), pods, object(R"({"metadata":{"namespace":"a","name":"p"},
      "spec":{"nodeName":"n","terminationGracePeriodSeconds":0,"containers":[{"name":"m","image":"i:1"}]}})")));
    ASSERT_EQ(made.code, 201) << made.message();
    uid = made.object->uid();
  }
  reply request(const std::string& spec, const user& who = admin(), const std::string& account = "default") {
    return call(create_subresource(
        who, accounts, {"a", account}, "token",
        object(R"({"apiVersion":"authentication.k8s.io/v1","kind":"TokenRequest","spec":)" + spec + "}")));
  }
  std::string bound(const std::string& more = "") {
    return R"({"boundObjectRef":{"kind":"Pod","apiVersion":"v1","name":"p")" + more + "}}";
  }
  /// The status of a review.
  api::json::object review(std::string_view token, const std::string& audiences = "[]") {
    auto r = call(create(admin(), reviews,
                         object(R"({"apiVersion":"authentication.k8s.io/v1","kind":"TokenReview","spec":{"token":")" +
                                std::string(token) + R"(","audiences":)" + audiences + "}}")));
    EXPECT_EQ(r.code, 201) << r.message();
    return r.object->status();
  }
  static std::string token_of(const reply& r) {
    EXPECT_EQ(r.code, 201) << r.message();
    return std::string(api::string_at(r.object->status(), {"token"}));
  }
  std::string uid;
};

TEST_F(token_request_test, a_token_speaks_for_its_account) {
  auto status = review(token_of(request("{}")));
  EXPECT_TRUE(api::bool_at(status, {"authenticated"}));
  EXPECT_EQ(api::string_at(status, {"user", "username"}), "system:serviceaccount:a:default");
  EXPECT_FALSE(api::bool_at(review("nonsense"), {"authenticated"}));
}

TEST_F(token_request_test, a_token_ends_with_the_pod_that_it_is_bound_to) {
  auto token = token_of(request(bound()));
  EXPECT_TRUE(api::bool_at(review(token), {"authenticated"}));
  ASSERT_EQ(call(remove(admin(), pods, {"a", "p"}, {{"gracePeriodSeconds", 0}})).code, 200);
  EXPECT_FALSE(api::bool_at(review(token), {"authenticated"}));
  auto again = call(create(
      admin(), pods,
      object(R"({"metadata":{"namespace":"a","name":"p"},"spec":{"containers":[{"name":"m","image":"i:1"}]}})")));
  ASSERT_EQ(again.code, 201) << again.message();
  EXPECT_FALSE(api::bool_at(review(token), {"authenticated"})) << "another pod of the same name";
}

TEST_F(token_request_test, a_request_fails_if_admission_removes_its_bound_object) {
  auto policy = call(create(admin(), {"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicies"}, object(R"({
    "metadata":{"name":"unbind"},"spec":{"reinvocationPolicy":"Never","matchConstraints":{"resourceRules":[
      {"apiGroups":[""],"apiVersions":["v1"],"operations":["CREATE"],"resources":["serviceaccounts/token"]}]},
    "mutations":[{"patchType":"JSONPatch",
      "jsonPatch":{"expression":"[JSONPatch{op: 'remove', path: '/spec/boundObjectRef'}]"}}]}})")));
  ASSERT_EQ(policy.code, 201) << policy.message();
  auto binding = call(create(admin(), {"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicybindings"},
                             object(R"({"kind":"MutatingAdmissionPolicyBinding",
    "metadata":{"name":"unbind"},"spec":{"policyName":"unbind"}})")));
  ASSERT_EQ(binding.code, 201) << binding.message();
  pass(500ms);
  auto response = request(bound());
  EXPECT_EQ(response.code, 500) << response.message();
}

TEST_F(token_request_test, a_token_is_not_refused_while_its_account_cannot_be_read) {
  auto token = token_of(request("{}"));
  self->send(dir, lookup_atom::value, std::string("watch_cache/serviceaccounts"));
  run();
  self->receive([](const caf::strong_actor_ptr& cache) {
    caf::anon_send_exit(caf::actor_cast<caf::actor>(cache), caf::exit_reason::kill);
  });
  run();
  EXPECT_EQ(call(create(admin(), reviews, {{"spec", {{"token", token}}}})).code, 503);
}

TEST_F(token_request_test, a_token_ends_with_its_account) {
  auto token = token_of(request("{}"));
  call(remove(admin(), accounts, {"a", "default"}));
  pass(1s);
  ASSERT_EQ(call(get(admin(), accounts, {"a", "default"})).code, 200) << "made again by its controller";
  EXPECT_FALSE(api::bool_at(review(token), {"authenticated"}));
}

TEST_F(token_request_test, a_token_in_a_secret_holds_as_long_as_it_is_there) {
  const resource_path secrets{"", "v1", "secrets"};
  auto make = [t = tokens](auto& account, auto secret) { return t->keep(account, secret); };
  own(sys.spawn(controller::controller, controller::account_tokens("CA", make), env, dir,
                controller::controller_config{}));
  auto made = call(create(admin(), secrets,
                          object(R"({"metadata":{"namespace":"a","name":"t","annotations":
    {"kubernetes.io/service-account.name":"default"}},"type":"kubernetes.io/service-account-token"})")));
  ASSERT_EQ(made.code, 201) << made.message();
  pass(1s);
  auto secret = [&] { return call(get(admin(), secrets, {"a", "t"})); };
  auto token = text::decode_base64(api::string_at(secret().object->body(), {"data", "token"}));
  ASSERT_TRUE(token && !token->empty());
  auto status = review(*token);
  EXPECT_EQ(api::string_at(status, {"user", "username"}), "system:serviceaccount:a:default");
  pass(1s);
  EXPECT_EQ(api::string_at(secret().object->labels(), {"kubernetes.io/legacy-token-last-used"}),
            api::format_time(env->now()).substr(0, 10));
  EXPECT_FALSE(api::bool_at(review(*token, R"(["vault"])"), {"authenticated"})) << "it is for the API server alone";
  call(remove(admin(), secrets, {"a", "t"}));
  pass(1s);
  EXPECT_FALSE(api::bool_at(review(*token), {"authenticated"}));
}

TEST_F(token_request_test, audiences_are_those_asked_for) {
  auto token = token_of(request(R"({"audiences":["vault"]})"));
  EXPECT_FALSE(api::bool_at(review(token), {"authenticated"}));
  auto status = review(token, R"(["vault","x"])");
  EXPECT_TRUE(api::bool_at(status, {"authenticated"}));
  EXPECT_EQ(api::json::serialize(*api::array_at(status, {"audiences"})), R"(["vault"])");
}

TEST_F(token_request_test, references_are_validated) {
  EXPECT_EQ(request(bound(R"(,"uid":"u")")).code, 409);
  EXPECT_EQ(request(R"({},"metadata":{"uid":"u"})").code, 409) << "another account of the same name";
  EXPECT_EQ(request(bound(), admin(), "nobody").code, 404);
  auto missing = request(R"({"boundObjectRef":{"kind":"Pod","apiVersion":"v1","name":"none"}})");
  EXPECT_EQ(missing.message(), "pods \"none\" not found");
  auto other = request(R"({"boundObjectRef":{"kind":"Deployment","apiVersion":"apps/v1","name":"d"}})");
  EXPECT_EQ(other.code, 400);
  EXPECT_EQ(other.message(), "cannot bind token to object of type apps/v1, Kind=Deployment");
}

TEST_F(token_request_test, a_node_gets_tokens_for_its_own_pods_only) {
  auto unbound = request("{}", node("n"));
  EXPECT_EQ(unbound.code, 403);
  EXPECT_NE(unbound.message().find("node requested token not bound to a pod"), std::string_view::npos);
  EXPECT_EQ(request(bound(R"(,"uid":")" + uid + "\""), node("other")).code, 403);
  EXPECT_EQ(request(bound(R"(,"uid":")" + uid + "\""), node("n")).code, 201);
}

TEST_F(token_request_test, only_the_default_token_of_a_pod_outlives_its_stated_lifetime) {
  const auto is_valid_after = [&](const std::string& spec, std::chrono::days age) {
    const auto issued = request(spec);
    EXPECT_LT(api::string_at(issued.object->status(), {"expirationTimestamp"}), api::format_time(env->now() + 2h));
    return tokens->verify(token_of(issued), {"https://issuer", "vault"}, env->now() + age).has_value();
  };
  const auto pod = bound().substr(1);
  EXPECT_TRUE(is_valid_after(R"({"expirationSeconds":3607,)" + pod, std::chrono::days(364)));
  EXPECT_FALSE(is_valid_after(R"({"expirationSeconds":3607,)" + pod, std::chrono::days(366)));
  EXPECT_FALSE(is_valid_after(R"({"expirationSeconds":3600,)" + pod, std::chrono::days(1)));
  EXPECT_FALSE(is_valid_after(R"({"expirationSeconds":3607,"audiences":["vault"],)" + pod, std::chrono::days(1)));
  EXPECT_FALSE(is_valid_after(R"({"expirationSeconds":3607})", std::chrono::days(1)));
}

} // namespace
} // namespace troupe::actors::apiserver
