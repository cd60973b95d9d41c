#include "policies/api/conditions.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// Custom resources: definitions come and go under the same few names, and clients write their objects all the while.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

constexpr std::uint64_t type_names = 3;
const apiserver::resource_path definitions_path{"apiextensions.k8s.io", "v1", "customresourcedefinitions"};

std::string plural_of(std::uint64_t number) { return fmt::format("thing{}s", number); }
std::string definition_name(std::uint64_t number) { return plural_of(number) + ".example.com"; }

json::object definition_of(std::uint64_t number) {
  auto out = json::parse(R"({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
    "spec": {"group": "example.com", "scope": "Namespaced", "versions": [{"name": "v1", "served": true, "storage": true,
      "schema": {"openAPIV3Schema": {"type": "object"}}}]}})")
                 .as_object();
  api::set_at(out, {"metadata", "name"}, json::string(definition_name(number)));
  api::set_at(out, {"spec", "names"},
              json::object{{"plural", plural_of(number)}, {"kind", fmt::format("Thing{}", number)}});
  return out;
}

} // namespace

void change_types(run_context& run) {
  auto& load = run.load().types;
  const auto number = run.chance().below(type_names);
  const auto* last =
      run.store().history().last("/registry/customresourcedefinitions.apiextensions.k8s.io/" + definition_name(number));
  run.insist(last && last->value
                 ? apiserver::remove(apiserver::admin(), definitions_path, {"", definition_name(number)})
                 : apiserver::create(apiserver::admin(), definitions_path, definition_of(number)));
  // Many of them meet the type as it comes or goes.
  for (std::uint32_t n = 0; n < load.objects; ++n)
    run.at(run.now_ms() + run.chance().below(n % 2 == 0 ? 40 : load.every_ms), [&run, number] {
      run.create_object({"example.com", "v1", plural_of(number)},
                        manifest("example.com/v1", fmt::format("Thing{}", number),
                                 fmt::format("thing-{}", run.next_token()), "default"));
    });
  run.after_about(load.every_ms, [&run] { change_types(run); });
}

void types_waiting(const run_context& run, std::vector<std::string>& out) {
  if (run.load().types.every_ms == 0) return;
  std::set<std::string_view> defined;
  for (auto* each : run.store().objects("customresourcedefinitions.apiextensions.k8s.io")) {
    const auto name = *defined.insert(api::string_at(*each, {"metadata", "name"})).first;
    const api::list_view<metav1::condition> conditions = api::find(*each, {"status", "conditions"});
    if (api::find(*each, {"metadata", "deletionTimestamp"}))
      out.push_back(fmt::format("the CRD {} is still being deleted", name));
    else if (!api::is_condition_true(conditions, "Established"))
      out.push_back(fmt::format("the CRD {} is not established", name));
  }
  for (std::uint64_t number = 0; number < type_names; ++number)
    if (const auto name = definition_name(number); !defined.contains(name) && !run.store().objects(name).empty())
      out.push_back(fmt::format("objects of {} still exist after their CRD was deleted", name));
}

} // namespace troupe::tools::chaos
