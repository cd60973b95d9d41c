#include "policies/apiserver/custom_resources/version_conversion.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"

namespace troupe::policies::custom_resources {
namespace {

schema::descriptor_ptr second_version(std::string_view strategy) {
  return std::make_shared<schema::descriptor>(
      descriptors_of(
          backups_definition(
              "[{name: v2, storage: true, "
              "schema: {openAPIV3Schema: {properties: {spec: {properties: {to: {default: tape}}}}}}}]",
              fmt::format("conversion: {{strategy: {}, webhook: {{conversionReviewVersions: [v9, v1]}}}}", strategy)))
          .at(0));
}

TEST(version_conversion, without_a_webhook_the_version_changes_and_the_schema_applies) {
  const auto to = second_version("None");
  const auto old = api::object::make(backup("{gone: 1}"));
  EXPECT_FALSE(needs_webhook(*to, old->body()));
  const auto shown = in_version_of(*to, old);
  EXPECT_EQ(shown->body(), backup("{to: tape}", "v2"));
  EXPECT_EQ(in_version_of(*to, shown), shown);
}

TEST(version_conversion, a_read_adds_only_the_defaults_of_the_stored_version) {
  const auto to =
      descriptors_of(backups_definition("[{name: v1, storage: true, schema: {openAPIV3Schema: {properties: {spec: "
                                        "{properties: {old: {default: a}}}}}}}, "
                                        "{name: v2, schema: {openAPIV3Schema: {properties: {spec: "
                                        "{properties: {old: {}, new: {default: b}, dropped: {}}}}}}}]",
                                        "conversion: {strategy: None}"))
          .at(1);
  const auto shown = in_version_of(to, api::object::make(backup("{dropped: c}")));
  EXPECT_EQ(shown->body(), backup("{old: a}", "v2"));
  EXPECT_EQ(in_version_of(to, shown)->body(), shown->body());
}

TEST(version_conversion, a_webhook_gets_what_needs_it_and_may_not_change_who_that_is) {
  const auto fresh = api::object::make(backup("{to: disk}", "v2"));
  const conversion_review review(second_version("Webhook"), {fresh, api::object::make(backup("{}"))}, "id");
  const auto sent = json::parse(review.request());
  EXPECT_EQ(api::string_at(sent, {"apiVersion"}), "apiextensions.k8s.io/v1");
  EXPECT_EQ(*api::find(sent, {"request", "objects"}), json::array{backup("{}")});
  auto answered = [&](json::object converted) {
    return review.objects(json::serialize(json::object{{"response",
                                                        {{"uid", "id"},
                                                         {"result", {{"status", "Success"}}},
                                                         {"convertedObjects", json::array{std::move(converted)}}}}}));
  };
  auto converted = backup("{to: cloud}", "v2");
  api::set_at(converted, {"metadata", "finalizers"}, json::array{"mine"});
  const auto all = answered(converted).value();
  EXPECT_EQ(all[0], fresh);
  EXPECT_EQ(all[1]->body(), backup("{to: cloud}", "v2"));
  api::set_at(converted, {"metadata", "name"}, "other");
  EXPECT_THAT(answered(converted).error().message, HasSubstr("must have the same name: b != other"));
  EXPECT_THAT(answered(backup("{}")).error().message, HasSubstr("invalid groupVersion"));
  EXPECT_EQ(review.objects(troupe::failure("refused")).error().message,
            "conversion webhook for example.com/v1, Kind=Backup failed: refused");
}

} // namespace
} // namespace troupe::policies::custom_resources
