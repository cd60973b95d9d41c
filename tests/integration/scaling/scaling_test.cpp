// Ten times the items of any list or map may cost at most fifteen times the CPU time.
//
// By default a seeded sample of the lists is measured. TROUPE_SEED selects another sample, TROUPE_LISTS selects all
// lists whose name matches a POSIX extended regular expression, and TROUPE_ITEMS sets the largest number of items.
#include "net/haproxy/configuration.hpp"
#include "policies/proxy/gateway/served_gateway.hpp"
#include "tests/integration/scaling/growth.hpp"
#include "tests/integration/scaling/stopwatch.hpp"
#include "tests/policies/apiserver/custom_resources/definitions.hpp"
#include "tests/policies/proxy/gateway/world.hpp"
#include <algorithm>
#include <cstdlib>
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <random>
#include <regex.h>
#include <sys/resource.h>

namespace troupe::policies::scaling {
namespace {

using measurement = costs (*)(const schema::descriptor&, const json::object&);

std::size_t setting(const char* variable, std::size_t fallback) {
  const char* text = std::getenv(variable);
  return text ? std::stoul(text) : fallback;
}

std::vector<site> selected_sites(std::size_t sample_size) {
  auto sites = all_sites();
  if (const char* pattern = std::getenv("TROUPE_LISTS")) {
    regex_t wanted;
    if (regcomp(&wanted, pattern, REG_EXTENDED | REG_NOSUB) != 0) throw std::invalid_argument("invalid TROUPE_LISTS");
    std::erase_if(sites, [&](const site& each) { return regexec(&wanted, each.name.c_str(), 0, nullptr, 0) != 0; });
    regfree(&wanted);
    return sites;
  }
  std::shuffle(sites.begin(), sites.end(), std::mt19937_64(setting("TROUPE_SEED", 1)));
  sites.resize(sample_size);
  return sites;
}

site site_named(std::string_view name) {
  static const auto sites = all_sites();
  const auto found = std::ranges::find(sites, name, &site::name);
  if (found == sites.end()) throw std::invalid_argument("no list is named " + std::string(name));
  return *found;
}

/// The stages that cost too much with `count` items, compared with a tenth of them.
std::map<std::string, std::string> superlinear(const std::function<costs(std::size_t)>& cost, std::size_t count,
                                               std::chrono::nanoseconds allowance) {
  const auto small = cost(count / 10), large = cost(count);
  std::map<std::string, std::string> out;
  for (auto& [stage, time] : large)
    if (auto base = small.find(stage); base != small.end() && time > 15 * base->second + allowance)
      out[stage] = testing::PrintToString(base->second.count() / 1000) + " us, then " +
                   testing::PrintToString(time.count() / 1000) + " us";
  return out;
}

/// A short run finds suspects. A stage fails only if it is also too slow in each of several long runs, in which
/// quadratic work stands far above noise. The allowance covers the cache misses of a larger document.
std::map<std::string, std::string> confirmed_superlinear(const std::function<costs(std::size_t)>& cost) {
  const auto count = setting("TROUPE_ITEMS", 10'000);
  auto suspects = superlinear(cost, count / 5, std::chrono::microseconds(200));
  for (int run = 0; run < 3 && !suspects.empty(); ++run) {
    auto again = superlinear(cost, count, count * std::chrono::microseconds(10));
    std::erase_if(again, [&](auto& stage) { return !suspects.contains(stage.first); });
    suspects = std::move(again);
  }
  return suspects;
}

void expect_linear(measurement measure, const std::vector<site>& together) {
  auto& type = *together.front().type;
  for (auto items : {filling::distinct, filling::repeated, filling::faulty}) {
    const auto cost = [&](std::size_t count) {
      auto body = sample_of(type);
      for (auto& each : together)
        grow(body, each, items, count);
      return measure(type, body);
    };
    for (auto& [stage, times] : confirmed_superlinear(cost))
      ADD_FAILURE() << together.back().name << ", filling " << static_cast<int>(items) << ", " << stage << ": "
                    << times;
  }
}

struct list_scaling : testing::Test {
  /// With the cap, runaway memory use fails the test with `bad_alloc`. Sanitizers reserve more than any cap.
  static void SetUpTestSuite() {
    if (dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace")) return;
    // Freed memory stays with the process, or only the large runs would pay for page faults.
    mallopt(M_TRIM_THRESHOLD, 1 << 30);
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    const rlimit cap{rlim_t{1} << 30, rlim_t{1} << 30};
    ASSERT_EQ(setrlimit(RLIMIT_DATA, &cap), 0);
  }
};

TEST_F(list_scaling, the_measurement_detects_quadratic_work) {
  const auto cost = [](std::size_t count) {
    return costs{{"linear", count * std::chrono::microseconds(3)},
                 {"quadratic", count * count * std::chrono::nanoseconds(3)}};
  };
  const auto found = confirmed_superlinear(cost);
  EXPECT_TRUE(found.contains("quadratic"));
  EXPECT_FALSE(found.contains("linear"));
}

TEST_F(list_scaling, generated_objects_reach_the_last_stage) {
  for (auto [name, stage] : {std::pair{"Pod.spec.containers.env", "kubelet: containers"},
                             {"Pod.spec.volumes", "kubelet: volumes"},
                             {"Service.spec.ports", "proxy"},
                             {"EndpointSlice.endpoints", "dns"},
                             {"Endpoints.subsets", "endpoint mirroring"},
                             {"NetworkPolicy.spec.ingress", "network policy"},
                             {"Ingress.spec.rules", "haproxy"},
                             {"Ingress.spec.tls.hosts", "haproxy"},
                             {"Deployment.spec.template.spec.tolerations", "controller"},
                             {"StatefulSet.metadata.ownerReferences", "garbage collector"},
                             {"CronJob.metadata.finalizers", "controller"}}) {
    const auto where = site_named(name);
    auto body = sample_of(*where.type);
    grow(body, where, filling::distinct, 3);
    EXPECT_TRUE(cost_of_handling(*where.type, body).contains(stage)) << name;
    EXPECT_TRUE(cost_of_merging(*where.type, body).contains("apply that removes")) << name;
  }
}

TEST_F(list_scaling, admission_controllers_kubelet_and_proxy) {
  for (auto& each : selected_sites(10))
    expect_linear(cost_of_handling, {each});
}

TEST_F(list_scaling, decoding_patches_and_apply) {
  for (auto& each : selected_sites(2))
    expect_linear(cost_of_merging, {each});
}

TEST_F(list_scaling, lists_that_users_make_long) {
  for (auto name :
       {"ConfigMap.metadata.ownerReferences", "Pod.spec.containers.env", "Pod.spec.containers.volumeMounts"})
    expect_linear(cost_of_handling, {site_named(name)});
}

TEST_F(list_scaling, lists_that_refer_to_each_other) {
  for (auto [first, second] : {std::pair{"Pod.spec.volumes", "Pod.spec.containers.volumeMounts"},
                               {"Pod.spec.containers.volumeMounts", "Pod.spec.containers.volumeDevices"},
                               {"Pod.spec.containers", "Pod.status.containerStatuses"},
                               {"Pod.spec.readinessGates", "Pod.status.conditions"}})
    expect_linear(cost_of_handling, {site_named(first), site_named(second)});
}

TEST_F(list_scaling, ingresses) { expect_linear(cost_of_handling, {site_named("Ingress.spec.tls.hosts")}); }

TEST_F(list_scaling, lists_of_custom_resources) {
  const std::string item = "{type: object, required: [name], properties: {name: {type: string, maxLength: 9}, size: "
                           "{type: integer, default: 1}}";
  for (const auto& list : {"x-kubernetes-list-type: set, items: " + item + ", x-kubernetes-map-type: atomic}",
                           "x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name], items: " + item +
                               ", x-kubernetes-validations: [{rule: 'self.size >= oldSelf.size'}]}"}) {
    const auto type = custom_resources::backups_with("{type: object, properties: {list: {type: array, " + list + "}}}");
    const auto cost = [&](std::size_t count) {
      auto body = custom_resources::backup("{list: []}");
      body["metadata"] = {{"name", "a"}, {"namespace", "a"}};
      for (std::size_t i = 0; i < count; ++i)
        body["spec"].at("list").as_array().push_back(json::object{{"name", fmt::format("n{}", i)}});
      return cost_of_custom_resource(type, body);
    };
    EXPECT_TRUE(cost(3).contains("apply")) << list;
    EXPECT_THAT(confirmed_superlinear(cost), testing::IsEmpty()) << list;
  }
}

/// The CRDs keep each list of a route short, so the number of routes is what grows.
struct many_routes final : gateway::gateway_world {
  void TestBody() override {}

  costs measure(std::size_t count) {
    put_gateway(http);
    settle();
    for (std::size_t i = 0; i < count; ++i)
      put_route(fmt::format("a/r{}", i),
                fmt::format(R"("hostnames":["h{}.test"],"rules":[{{"backendRefs":[{{"name":"web","port":80}}]}}])", i));
    stopwatch watch;
    const auto resolved = resolve();
    watch.lap("resolve");
    watch.lap("statuses", gateway::reconcile(resolved, now));
    const auto copy = api::object::make(gateway::served_copy(resolved, resolved.gateways.at({"a", "g"})).value());
    watch.lap("copy for nodes");
    ingress::translation out;
    const api::object_table slices;
    gateway::translate(*copy, {tables[gateway::services_type], slices, nullptr, {}}, out);
    watch.lap("translate");
    watch.lap("haproxy", net::haproxy::configure({}, out.table));
    EXPECT_EQ(out.table.frontends.at(30080).listeners.at(0).rules.size(), count);
    return watch.laps;
  }
};

TEST_F(list_scaling, routes_of_a_gateway) {
  EXPECT_THAT(confirmed_superlinear([](std::size_t count) { return many_routes().measure(count / 2); }),
              testing::IsEmpty());
}

} // namespace
} // namespace troupe::policies::scaling
