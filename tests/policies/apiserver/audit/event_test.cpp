#include "policies/api/schema/protobuf.hpp"
#include "policies/apiserver/audit/event.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::audit {
namespace {

event create_of_config_map(level at) {
  event e;
  e.at = at;
  e.id = "f81d4fae-7dec-41d0-a765-00a0c91e6bf6";
  e.when = stage::response_complete;
  e.uri = "/api/v1/namespaces/a/configmaps?fieldManager=x";
  e.verb = "create";
  e.who = {"ann", "", {"devs"}, {}};
  e.source_ips = {"10.0.0.1"};
  e.user_agent = "kubectl";
  e.object = object_reference{"configmaps", "a", "", "", "v1", ""};
  e.code = 201;
  e.request = std::make_shared<const request_body>(
      request_body{"application/json",
                   R"({"metadata":{"name":"x","managedFields":[{"manager":"x"}]},"data":{"k":"v"}})",
                   {"", "v1", "ConfigMap"}});
  e.response = std::make_shared<const std::string>(R"({"kind":"ConfigMap","metadata":{"name":"x","uid":"1"}})");
  e.received = e.now = api::parse_time("2026-11-22T16:02:28.5Z").value();
  e.annotations = {{"authorization.k8s.io/decision", "allow"}, {"authorization.k8s.io/reason", ""}};
  return e;
}

TEST(audit_event, only_an_unauthenticated_request_is_truncated) {
  auto e = create_of_config_map(level::metadata);
  e.uri = e.id = e.verb = e.message = e.object.emplace().name = std::string(100'000, 'a');
  e.source_ips.assign(10'000, "10.0.0.1");
  EXPECT_NE(log_line(e).find(e.uri), std::string::npos);
  for (const auto* user : {"", "system:anonymous"}) {
    e.who.name = user;
    EXPECT_LT(log_line(e).size(), 8'000U);
    EXPECT_NE(log_line(e).find(R"("audit.k8s.io/truncated":"true")"), std::string::npos);
  }
}

TEST(audit_event, is_a_line_with_the_members_of_kubernetes_in_their_order) {
  EXPECT_EQ(log_line(create_of_config_map(level::metadata)),
            R"({"kind":"Event","apiVersion":"audit.k8s.io/v1","level":"Metadata",)"
            R"("auditID":"f81d4fae-7dec-41d0-a765-00a0c91e6bf6","stage":"ResponseComplete",)"
            R"("requestURI":"/api/v1/namespaces/a/configmaps?fieldManager=x","verb":"create",)"
            R"("user":{"username":"ann","groups":["devs"]},"sourceIPs":["10.0.0.1"],"userAgent":"kubectl",)"
            R"("objectRef":{"resource":"configmaps","namespace":"a","name":"x","apiVersion":"v1"},)"
            R"("responseStatus":{"metadata":{},"code":201},"requestReceivedTimestamp":"2026-11-22T16:02:28.500000Z",)"
            R"("stageTimestamp":"2026-11-22T16:02:28.500000Z","annotations":{"authorization.k8s.io/decision":"allow",)"
            R"("authorization.k8s.io/reason":""}})"
            "\n");
}

api::json::object parsed(const event& e) { return api::json::parse(log_line(e)).as_object(); }

TEST(audit_event, shows_protobuf_responses_as_json) {
  const auto protobuf = [](const api::json::object& body) {
    const api::group_version_kind kind{"", "v1", std::string(api::string_at(body, {"kind"}))};
    return std::make_shared<const std::string>(schema::encode_protobuf(body, *schema::registry::builtin().type(kind)));
  };
  auto e = create_of_config_map(level::request_response);
  e.response = protobuf({{"kind", "ConfigMap"}, {"apiVersion", "v1"}, {"data", {{"k", "v"}}}});
  e.status = protobuf(api::bad_request("no").document());
  EXPECT_EQ(api::string_at(parsed(e), {"responseObject", "data", "k"}), "v");
  EXPECT_EQ(api::string_at(parsed(e), {"responseStatus", "reason"}), "BadRequest");
}

TEST(audit_event, has_bodies_by_its_level) {
  auto request = parsed(create_of_config_map(level::request));
  EXPECT_EQ(api::string_at(request, {"requestObject", "data", "k"}), "v");
  EXPECT_NE(api::find(request, {"requestObject", "metadata", "managedFields"}), nullptr);
  EXPECT_FALSE(request.contains("responseObject"));
  auto both = create_of_config_map(level::request_response);
  both.omit_managed_fields = true;
  auto all = parsed(both);
  EXPECT_EQ(api::string_at(all, {"responseObject", "metadata", "uid"}), "1");
  EXPECT_EQ(api::find(all, {"requestObject", "metadata", "managedFields"}), nullptr);
}

TEST(audit_event, shows_patches_as_they_came_and_leaves_out_what_is_unreadable) {
  auto e = create_of_config_map(level::request);
  e.request = std::make_shared<const request_body>(request_body{"application/apply-patch+yaml", "data: {k: w}", {}});
  EXPECT_EQ(api::string_at(parsed(e), {"requestObject", "data", "k"}), "w");
  e.request = std::make_shared<const request_body>(request_body{"application/json", "{", {"", "v1", "ConfigMap"}});
  EXPECT_FALSE(parsed(e).contains("requestObject"));
}

TEST(audit_event, tells_why_a_request_failed) {
  auto e = create_of_config_map(level::metadata);
  e.code = 409;
  e.status = std::make_shared<const std::string>(
      R"({"kind":"Status","status":"Failure","message":"configmaps \"x\" already exists","reason":"AlreadyExists","code":409})");
  auto status = *api::object_at(parsed(e), {"responseStatus"});
  EXPECT_EQ(api::string_at(status, {"reason"}), "AlreadyExists");
  EXPECT_EQ(api::string_at(status, {"message"}), "configmaps \"x\" already exists");
  EXPECT_EQ(api::int_at(status, {"code"}), 409);
}

TEST(audit_event, lists_proxies_before_who_sent_the_request) {
  using ips = std::vector<std::string>;
  EXPECT_EQ(source_ips("", "", "10.0.0.1"), ips{"10.0.0.1"});
  EXPECT_EQ(source_ips("1.2.3.4, nonsense, ::1", "1.2.3.4", "10.0.0.1"), (ips{"1.2.3.4", "::1", "10.0.0.1"}));
  EXPECT_EQ(source_ips("10.0.0.1", "", "10.0.0.1"), ips{"10.0.0.1"});
}

TEST(audit_event, long_names_of_clients_are_cut) {
  EXPECT_EQ(shortened_agent("kubectl"), "kubectl");
  EXPECT_EQ(shortened_agent(std::string(5000, 'x')), std::string(1024, 'x') + "...TRUNCATED");
}

} // namespace
} // namespace troupe::policies::audit
