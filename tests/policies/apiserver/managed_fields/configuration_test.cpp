#include "documents.hpp"
#include "policies/apiserver/managed_fields/configuration.hpp"
#include <fmt/format.h>

namespace troupe::policies::managed_fields {
namespace {

/// A deployment that several managers apply.
struct configuration_test : testing::Test {
  const schema::descriptor& type = type_of("apps", "v1", "deployments");
  json::object live;
  api::time_point now = api::parse_time("2026-01-01T00:00:00Z").value();

  static json::value config(std::string_view spec, std::string_view metadata = {}) {
    return json::parse(fmt::format(
        R"({{"apiVersion":"apps/v1","kind":"Deployment","metadata":{{"name":"d"{}}},"spec":{}}})", metadata, spec));
  }
  /// The message of a refusal.
  std::string apply(std::string manager, const json::value& what, bool force = false) {
    auto done = apply_configuration({std::move(manager), {}, now}, type, live.empty() ? nullptr : &live, what, force);
    if (!done) return done.error().message;
    live = std::move(*done);
    return {};
  }
  void update(std::string manager, std::string_view path, json::value value) {
    auto next = live;
    api::set_at(next, {"spec", path}, std::move(value));
    track({std::move(manager), {}, now}, type, &live, next);
    live = std::move(next);
  }
};

TEST_F(configuration_test, takes_turns_with_other_writers) {
  EXPECT_EQ(apply("a", config(R"({"replicas":1,"minReadySeconds":5})")), "");
  update("kubectl-edit", "replicas", 3);
  EXPECT_EQ(apply("a", config(R"({"replicas":1})")),
            "Apply failed with 1 conflict: conflict with \"kubectl-edit\" using apps/v1: .spec.replicas");
  EXPECT_EQ(apply("b", config(R"({"replicas":2,"minReadySeconds":6})")),
            "Apply failed with 2 conflicts: conflicts with \"a\":\n- .spec.minReadySeconds\n"
            "conflicts with \"kubectl-edit\" using apps/v1:\n- .spec.replicas");
  EXPECT_EQ(apply("a", config(R"({"replicas":1})"), true), "");
  EXPECT_EQ(json::serialize(live.at("spec").at("replicas")), "1");
  EXPECT_FALSE(live.at("spec").get_object().contains("minReadySeconds"));
}

TEST_F(configuration_test, leaves_the_name_when_the_last_label_goes) {
  EXPECT_EQ(apply("a", config("{}", R"(,"labels":{"x":"y"})")), "");
  EXPECT_EQ(apply("a", config("{}")), "");
  EXPECT_EQ(api::string_at(live, {"metadata", "name"}), "d");
  EXPECT_FALSE(live.at("metadata").get_object().contains("labels"));
}

TEST_F(configuration_test, knows_what_was_there_before) {
  live = object(R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"d"},"spec":{"replicas":3}})");
  EXPECT_EQ(apply("a", config(R"({"replicas":1})")),
            "Apply failed with 1 conflict: conflict with \"before-first-apply\" using apps/v1: .spec.replicas");
  EXPECT_EQ(apply("a", config(R"({"replicas":3})")), "");
  EXPECT_EQ(live.at("metadata").at("managedFields").as_array().size(), 2u);
}

TEST_F(configuration_test, goes_on_from_the_annotation_of_kubectl) {
  constexpr std::string_view last =
      R"(,"annotations":{"kubectl.kubernetes.io/last-applied-configuration":"{\"apiVersion\":\"apps/v1\",\"kind\":\"Deployment\",\"spec\":{\"replicas\":3}}"})";
  live = config(R"({"replicas":3,"minReadySeconds":5})", last).as_object();
  EXPECT_EQ(apply("other", config(R"({"replicas":1})")),
            "Apply failed with 1 conflict: conflict with \"before-first-apply\" using apps/v1: .spec.replicas");
  EXPECT_EQ(apply("kubectl", config(R"({"replicas":1,"minReadySeconds":6})")),
            "Apply failed with 1 conflict: conflict with \"before-first-apply\" using apps/v1: .spec.minReadySeconds");
  EXPECT_EQ(apply("kubectl", config(R"({"replicas":1})")), "");
  EXPECT_EQ(
      api::string_at(live, {"metadata", "annotations", "kubectl.kubernetes.io/last-applied-configuration"}),
      "{\"apiVersion\":\"apps/v1\",\"kind\":\"Deployment\",\"metadata\":{\"name\":\"d\"},\"spec\":{\"replicas\":1}}\n");
}

TEST_F(configuration_test, is_refused_in_words) {
  EXPECT_EQ(apply("a", config(R"({"replicaz":1})")),
            "failed to create typed patch object (/d; apps/v1, Kind=Deployment): "
            ".spec.replicaz: field not declared in schema");
  EXPECT_EQ(apply("a", json::parse(R"({"apiVersion":"v1","kind":"Pod"})")), "invalid object type: /v1, Kind=Pod");
  EXPECT_EQ(apply("a", config("{}", R"(,"managedFields":[])")), "metadata.managedFields must be nil");
  auto wrong = apply_configuration({"a", {}, now}, type, nullptr, config(R"({"replicas":1.5})"), false);
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().code, 500);
}

} // namespace
} // namespace troupe::policies::managed_fields
