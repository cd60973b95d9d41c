#include "policies/apiserver/pipeline/write.hpp"
#include "policies/api/schema/registry.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::pipeline {
namespace {

struct one_namespace final : admission::lookup {
  api::object_ptr ns = api::object::parse(
      R"({"kind":"Namespace","apiVersion":"v1","metadata":{"name":"a"},"status":{"phase":"Active"}})");
  api::object_ptr find(const api::group_resource& type, const api::object_key& key) const override {
    return type == admission::types::namespaces && key.name == "a" ? ns : nullptr;
  }
  std::vector<api::object_ptr> list(const api::group_resource&, std::string_view) const override { return {}; }
};

/// The steps before validation.
api::result<api::json::object> prepared(const write_context& ctx, api::json::object body, const api::object* old = {}) {
  if (auto ok = begin(ctx, body, old); !ok) return api::failure(ok.error());
  if (auto ok = mutate(ctx, body, old); !ok) return api::failure(ok.error());
  prepare(ctx, body, old);
  return body;
}

struct write_test : testing::Test {
  one_namespace view;
  std::uint64_t drawn = 0;
  strategy::random_source random = [this] { return ++drawn; };
  const schema::descriptor& type = *schema::registry::builtin().find("", "v1", "configmaps");
  write_context context(std::string ns, std::string name = {}) {
    return {type,   "",  std::move(ns), std::move(name), {"u", {}}, false, *api::parse_time("2026-01-01T00:00:00Z"),
            random, view};
  }
  /// Of another type, with notes.
  write_context context_of(const schema::descriptor& other, api::notes& notes, bool advise = true) {
    return {other, "", other.namespaced ? "a" : "", {}, {"u", {"g"}, "7", {{"k", {"v"}}}}, false,
            *api::parse_time("2026-01-01T00:00:00Z"), random, view, &notes, {}, {}, advise};
  }
  static const schema::descriptor& type_of(std::string_view group, std::string_view version, std::string_view plural) {
    return *schema::registry::builtin().find(group, version, plural);
  }
  static api::json::object body(std::string_view text) { return api::json::parse(text).as_object(); }
};

TEST_F(write_test, an_object_with_too_many_values_cannot_be_created_or_grow) {
  const auto with_keys = [](int count) {
    auto out = body(R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"x","namespace":"a"},"data":{}})");
    for (int i = 0; i < count; ++i)
      out["data"].as_object()[std::to_string(i)] = "";
    return out;
  };
  const auto status_of = [&](int count, const api::object_ptr& old) {
    auto limited = context("a", old ? "x" : "");
    limited.weight_max = 1000;
    const auto result = prepared(limited, with_keys(count), old.get());
    return result ? 200 : result.error().code;
  };
  EXPECT_EQ(status_of(900, nullptr), 200);
  EXPECT_EQ(status_of(1100, nullptr), 413);
  EXPECT_EQ(status_of(2001, api::object::make(with_keys(2000))), 200);
  EXPECT_EQ(status_of(3000, api::object::make(with_keys(2000))), 413);
}

TEST_F(write_test, a_create_gets_its_system_fields) {
  auto made =
      prepared(context("a"), body(R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"generateName":"x-"}})"));
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_TRUE(api::string_at(*made, {"metadata", "name"}).starts_with("x-"));
  EXPECT_EQ(api::string_at(*made, {"metadata", "namespace"}), "a");
  EXPECT_EQ(api::string_at(*made, {"metadata", "creationTimestamp"}), "2026-01-01T00:00:00Z");
  EXPECT_FALSE(api::string_at(*made, {"metadata", "uid"}).empty());
  EXPECT_TRUE(check(context("a"), *made, nullptr));
}

TEST_F(write_test, a_create_is_refused_with_kubernetes_words) {
  auto other = prepared(context("a"), body(R"({"metadata":{"name":"x","namespace":"b"}})"));
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().message,
            "the namespace of the provided object does not match the namespace sent on the request");
  auto nowhere = prepared(context("b"), body(R"({"metadata":{"name":"x"}})"));
  ASSERT_FALSE(nowhere);
  EXPECT_EQ(nowhere.error().message, "namespaces \"b\" not found");
}

TEST_F(write_test, an_update_keeps_identity_and_checks_preconditions) {
  auto old = api::object::parse(
      R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"x","namespace":"a","uid":"u1",)"
      R"("creationTimestamp":"2025-01-01T00:00:00Z"},"data":{"k":"1"}})",
      7);
  auto fresh = prepared(context("a", "x"), body(R"({"metadata":{"name":"x"},"data":{"k":"2"}})"), old.get());
  ASSERT_TRUE(fresh) << fresh.error().message;
  EXPECT_EQ(api::string_at(*fresh, {"metadata", "uid"}), "u1");
  EXPECT_EQ(*check(context("a", "x"), *fresh, old.get()), update_outcome::store);
  auto same = prepared(context("a", "x"), api::json::object(old->body()), old.get());
  ASSERT_TRUE(same);
  EXPECT_EQ(*check(context("a", "x"), *same, old.get()), update_outcome::unchanged);
  auto stale = prepared(context("a", "x"), body(R"({"metadata":{"name":"x","resourceVersion":"6"}})"), old.get());
  ASSERT_FALSE(stale);
  EXPECT_EQ(stale.error().code, 409);
  EXPECT_NE(stale.error().message.find("the object has been modified"), std::string::npos);
  auto another = prepared(context("a", "x"), body(R"({"metadata":{"name":"x","uid":"u2"}})"), old.get());
  ASSERT_FALSE(another);
  EXPECT_EQ(another.error().code, 409);
  auto misnamed = prepared(context("a", "x"), body(R"({"metadata":{"name":"y"}})"), old.get());
  ASSERT_FALSE(misnamed);
  EXPECT_EQ(misnamed.error().message, "the name of the object (y) does not match the name on the URL (x)");
  auto unnamed = prepared(context("a", "x"), body(R"({"metadata":{}})"), old.get());
  ASSERT_FALSE(unnamed);
  EXPECT_EQ(unnamed.error().message,
            "the name of the object (x based on URL) was undeterminable: name must be provided");
  auto elsewhere = prepared(context("a", "x"), body(R"({"metadata":{"name":"x","namespace":"b"}})"), old.get());
  ASSERT_FALSE(elsewhere);
  EXPECT_EQ(elsewhere.error().message,
            "the namespace of the provided object does not match the namespace sent on the request");
}

TEST_F(write_test, the_last_finalizer_of_a_deleted_object_takes_it_along) {
  auto old =
      api::object::parse(R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"x","namespace":"a","uid":"u1",
    "creationTimestamp":"2025-01-01T00:00:00Z","deletionTimestamp":"2025-01-02T00:00:00Z",
    "deletionGracePeriodSeconds":0,"finalizers":["a.b/c"]}})",
                         7);
  auto next = api::json::object(old->body());
  api::erase_at(next, {"metadata", "finalizers"});
  auto last = prepared(context("a", "x"), std::move(next), old.get());
  ASSERT_TRUE(last) << last.error().message;
  EXPECT_EQ(*check(context("a", "x"), *last, old.get()), update_outcome::remove);
}

TEST_F(write_test, who_reads_warnings_gets_them) {
  auto& deployments = type_of("apps", "v1", "deployments");
  auto deployment = body(R"({"metadata":{"name":"web","generation":1},"spec":{"selector":{"matchLabels":{"a":"b"}},"template":
    {"metadata":{"labels":{"a":"b"}},"spec":{"volumes":[{"name":"v","fc":{"targetWWNs":["w"],"lun":0}}],"containers":[{"name":"c","image":"x",
    "resources":{"requests":{"memory":"100m"}}}]}}}})");
  for (bool advise : {true, false}) {
    api::notes notes;
    auto ctx = context_of(deployments, notes, advise);
    auto made = prepared(ctx, deployment);
    ASSERT_TRUE(made) << made.error().message;
    auto ok = check(ctx, *made, nullptr);
    ASSERT_TRUE(ok) << ok.error().message;
    ASSERT_EQ(notes.warnings.size(), advise ? 2u : 0u);
    if (!advise) continue;
    EXPECT_TRUE(notes.warnings[0].starts_with("spec.template.spec.containers[0].resources.requests[memory]: fract"));
    EXPECT_TRUE(notes.warnings[1].starts_with("spec.template.spec.volumes[0]: this volume type"));
  }
}

TEST_F(write_test, a_certificate_that_does_not_fit_its_key_is_told) {
  api::notes notes;
  auto ctx = context_of(type_of("", "v1", "secrets"), notes);
  ctx.host.pair_complaint = [](std::string_view certificate, std::string_view key) {
    return certificate == key ? std::string() : "no pair";
  };
  auto secret = [](std::string key) {
    return body(R"({"metadata":{"name":"s","namespace":"a"},"type":"kubernetes.io/tls","data":{"tls.crt":"YQ==","tls.key":")" + key + R"("}})");
  };
  auto good = secret("YQ=="), bad = secret("Yg==");
  EXPECT_TRUE(check(ctx, good, nullptr));
  EXPECT_EQ(api::fit_warnings(notes.warnings), std::vector<std::string>{});
  EXPECT_TRUE(check(ctx, bad, nullptr));
  EXPECT_EQ(api::fit_warnings(notes.warnings), std::vector<std::string>{"no pair"});
}

TEST_F(write_test, an_event_of_the_newer_group_is_held_to_its_rules) {
  auto event = body(R"({"metadata":{"name":"e","namespace":"a"},"involvedObject":{"namespace":"a"},"type":"Loud"})");
  api::notes notes;
  EXPECT_TRUE(check(context_of(type_of("", "v1", "events"), notes), event, nullptr));
  auto refused = check(context_of(type_of("events.k8s.io", "v1", "events"), notes), event, nullptr);
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("Event \"e\" is invalid: ")) << refused.error().message;
  EXPECT_NE(refused.error().message.find("eventTime: Required value"), std::string::npos) << refused.error().message;
  EXPECT_NE(refused.error().message.find("has invalid value: Loud"), std::string::npos) << refused.error().message;
}

TEST_F(write_test, a_signing_request_names_its_sender) {
  api::notes notes;
  auto ctx = context_of(type_of("certificates.k8s.io", "v1", "certificatesigningrequests"), notes);
  auto made =
      prepared(ctx, body(R"({"metadata":{"name":"r"},"spec":{"username":"root","groups":["system:masters"]}})"));
  ASSERT_TRUE(made) << made.error().message;
  EXPECT_EQ(made->at("spec"), body(R"({"username":"u","groups":["g"],"uid":"7","extra":{"k":["v"]}})"));
}

TEST_F(write_test, a_schedule_needs_a_time_zone_that_exists) {
  auto job = [](std::string zone) {
    return body(R"({"metadata":{"name":"j"},"spec":{"schedule":"* * * * *","timeZone":")" + zone + R"(","jobTemplate":{"spec":
      {"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"x"}]}}}}}})");
  };
  api::notes notes;
  auto ctx = context_of(type_of("batch", "v1", "cronjobs"), notes);
  ctx.host.knows_zone = [](std::string_view name) { return name == "Europe/Oslo"; };
  auto created = [&](const std::string& zone) {
    auto made = prepared(ctx, job(zone));
    auto ok = check(ctx, made.value(), nullptr);
    return ok ? std::string() : ok.error().message;
  };
  EXPECT_EQ(created("Europe/Oslo"), "");
  EXPECT_EQ(created("Europe/Atlantis"), "CronJob.batch \"j\" is invalid: spec.timeZone: Invalid value: "
                                        "\"Europe/Atlantis\": unknown time zone Europe/Atlantis");
}

} // namespace
} // namespace troupe::policies::pipeline
