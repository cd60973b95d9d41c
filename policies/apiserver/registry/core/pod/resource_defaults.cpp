#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"
#include <algorithm>

namespace troupe::policies::defaulting {

namespace json = api::json;

namespace {

constexpr std::string_view huge_pages = "hugepages-";

void add(amounts& sum, const amounts& more) {
  for (auto& [name, amount] : more)
    sum[name] += amount;
}

void raise(amounts& sum, const amounts& least) {
  for (auto& [name, amount] : least)
    if (auto& have = sum[name]; have < amount) have = amount;
}

/// Huge pages cannot be overcommitted: what the containers may use is the limit of the pod.
void limit_huge_pages(json::object& resources, const json::object& spec) {
  for (auto& [name, amount] : container_amounts(spec, "limits")) {
    if (!name.starts_with(huge_pages) || api::find(resources, {"requests", name})) continue;
    auto& limits = api::ensure_object(resources, {"limits"});
    if (!limits.contains(name)) limits[name] = amount.text();
  }
}

/// A pod whose containers all have a limit gets their sum, or its own request if that is larger.
void limit_like_containers(json::object& resources, const json::object& spec) {
  auto limits = container_amounts(spec, "limits"), requests = read_amounts(api::object_at(resources, {"requests"}));
  for (const char* name : {"cpu", "memory"}) {
    const auto is_limited = [&](const json::value& c) {
      return api::find(c, {"resources", "limits", name}) != nullptr;
    };
    if (limits.contains(name) && !api::find(resources, {"limits", name}) &&
        std::ranges::all_of(api::list_at(spec, {"containers"}), is_limited) &&
        std::ranges::all_of(api::list_at(spec, {"initContainers"}), is_limited))
      api::ensure_object(resources, {"limits"})[name] = std::max(limits[name], requests[name]).text();
  }
}

} // namespace

amounts read_amounts(const json::object* list) {
  amounts out;
  if (!list) return out;
  for (auto& member : *list)
    if (auto* text = member.value().if_string())
      if (auto amount = api::quantity::parse(*text)) out[std::string(member.key())] = *amount;
  return out;
}

amounts container_amounts(const json::object& spec, std::string_view list) {
  amounts sum, sidecars, peak;
  for (auto& container : api::list_at(spec, {"containers"}))
    add(sum, read_amounts(api::object_at(container, {"resources", list})));
  for (auto& container : api::list_at(spec, {"initContainers"})) {
    auto own = read_amounts(api::object_at(container, {"resources", list}));
    if (api::string_at(container, {"restartPolicy"}) == "Always") {
      add(sum, own);
      add(sidecars, own);
      raise(peak, sidecars);
    } else {
      add(own, sidecars);
      raise(peak, own);
    }
  }
  raise(sum, peak);
  return sum;
}

bool fits_pod_level(std::string_view resource) noexcept {
  return resource == "cpu" || resource == "memory" || resource.starts_with(huge_pages);
}

void set_pod_resources(json::object& spec) {
  auto* value = spec.if_contains("resources");
  auto* resources = value ? value->if_object() : nullptr;
  if (!resources) return;
  auto filled = [&](std::string_view list) { return !api::object_or_empty(*resources, {list}).empty(); };
  if (!filled("limits") && !filled("requests")) return;
  limit_huge_pages(*resources, spec);
  auto& requests = api::ensure_object(*resources, {"requests"});
  for (auto& [name, amount] : container_amounts(spec, "requests"))
    if (fits_pod_level(name) && !name.starts_with(huge_pages) && !requests.contains(name))
      requests[name] = amount.text();
  for (auto& limit : api::object_or_empty(*resources, {"limits"}))
    if (fits_pod_level(limit.key()) && !requests.contains(limit.key())) requests[limit.key()] = limit.value();
  limit_like_containers(*resources, spec);
}

} // namespace troupe::policies::defaulting
