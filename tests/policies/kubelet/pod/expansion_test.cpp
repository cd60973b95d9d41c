#include "policies/kubelet/pod/expansion.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/environment.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(expansion, references) {
  const std::vector<std::pair<std::string, std::string>> variables{{"A", "1"}, {"B", "$(A)"}};
  const auto lookup = lookup_in(variables);
  const std::pair<std::string, std::string> cases[] = {
    {"$(A)", "1"}, {"x$(A)y$(A)", "x1y1"}, {"$(B)", "$(A)"}, {"$(C)", "$(C)"}, {"$$(A)", "$(A)"}, {"$$$(A)", "$1"},
    {"$A", "$A"}, {"$(A", "$(A"}, {"$", "$"}, {"", ""}, {"$()", "$()"}, {"$$", "$"}, {"a$", "a$"},
  };
  for (auto& [in, out] : cases) EXPECT_EQ(expand(in, lookup, 100), out) << in;
}

TEST(expansion, stops_at_the_limit) {
  int lookups = 0;
  const auto lookup = [&](std::string_view) {
    ++lookups;
    return "1234";
  };
  EXPECT_EQ(expand("$(A)$(A)", lookup, 8), "12341234");
  lookups = 0;
  EXPECT_EQ(expand("$(A)$(A)$(A)$(A)", lookup, 7), std::nullopt);
  EXPECT_EQ(lookups, 2);
}

TEST(expansion, containers_share_the_limit_of_their_pod) {
  EXPECT_EQ(expansion_limit(*make_pod()), 6U << 20);
  const api::json::object spec{{"containers", api::json::array(64, api::json::object())}};
  EXPECT_EQ(expansion_limit(*make_pod(api::json::serialize(spec))), 1U << 20);
}

TEST(expansion, variables_that_double_are_rejected) {
  api::json::array env;
  env.push_back({{"name", "V"}, {"value", "12345678"}});
  env.resize(60, {{"name", "V"}, {"value", "$(V)$(V)"}});
  const auto result = environment_of(*make_pod(), api::json::object{{"env", env}}, {}, {});
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().message(), R"(the environment is larger than the limit of 6291456 bytes at variable "V")");
}

TEST(expansion, imports_count_against_the_limit) {
  const auto large = api::object::make({{"data", {{"key", std::string(1 << 20, 'x')}}}});
  const object_source source{.config_map = [&](std::string_view) { return large; }};
  for (auto [list, entry] : {std::pair{"envFrom", R"({"configMapRef":{"name":"c"}})"},
                             {"env", R"({"name":"V","valueFrom":{"configMapKeyRef":{"name":"c","key":"key"}}})"}}) {
    const api::json::object small{{list, api::json::array(2, parse_object(entry))}};
    const api::json::object too_large{{list, api::json::array(7, parse_object(entry))}};
    EXPECT_TRUE(environment_of(*make_pod(), small, source, {}));
    EXPECT_FALSE(environment_of(*make_pod(), too_large, source, {}));
  }
}

TEST(expansion, command_args_and_sub_paths_have_limits) {
  const auto pod = make_pod(R"x({"containers":[{"name":"app","command":["$(V)$(V)"],"args":["$(V)","$(V)"],
      "volumeMounts":[{"name":"v","mountPath":"/v","subPathExpr":"$(V)"}]}]})x");
  const auto container = container_named(*pod, "app");
  container_inputs inputs;
  inputs.env = {{"V", std::string(2 << 20, 'x')}};
  const auto config = container_config_of(*pod, container, inputs);
  ASSERT_FALSE(config);
  EXPECT_EQ(config.error().message(), "command and args are larger than the limit of 6291456 bytes");
  const auto mounts = volume_mounts(container.spec, {volume_place{.name = "v"}}, lookup_in(inputs.env));
  ASSERT_FALSE(mounts);
  EXPECT_EQ(mounts.error().message(), R"(failed to expand subPathExpr of volumeMount "v": the path is longer than 4096 bytes)");
}

} // namespace
} // namespace troupe::policies::node
