#include "policies/api/resource_amounts.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>
#include <functional>

namespace troupe::policies::scheduling {

namespace {

auto place_of(auto& scalars, std::string_view name) {
  return std::lower_bound(scalars.begin(), scalars.end(), name, [](auto& s, auto n) { return s.first < n; });
}

/// Sets each amount of `to` that `from` has to `operation(own, other)`. New names are merged in at once.
void combine(decltype(resource_amounts::scalars)& to, const decltype(resource_amounts::scalars)& from, auto operation) {
  decltype(resource_amounts::scalars) added;
  for (auto& [name, amount] : from)
    if (auto at = place_of(to, name); at != to.end() && at->first == name)
      at->second = operation(at->second, amount);
    else
      added.emplace_back(name, operation(std::int64_t{0}, amount));
  if (added.empty()) return;
  const auto middle = to.insert(to.end(), added.begin(), added.end());
  std::inplace_merge(to.begin(), middle, to.end());
}

resource_amounts container_requests(corev1::container container, missing_requests missing) {
  const auto list = container.resources().requests();
  auto r = resource_amounts::from_list(list);
  if (missing == missing_requests::count_as_default) {
    if (!list.contains("cpu")) r.milli_cpu = default_milli_cpu;
    if (!list.contains("memory")) r.memory = default_memory;
  }
  return r;
}

} // namespace

resource_amounts resource_amounts::from_list(api::resource_list list) {
  resource_amounts r;
  for (const auto& [name, q] : list) {
    if (name == "cpu")
      r.milli_cpu = q.milli();
    else if (name == "memory")
      r.memory = q.value();
    else if (name == "ephemeral-storage")
      r.ephemeral_storage = q.value();
    else if (name == "pods")
      r.pods = q.value();
    else
      r.scalars.emplace_back(name, q.value());
  }
  std::ranges::sort(r.scalars);
  return r;
}

std::int64_t resource_amounts::scalar(std::string_view name) const noexcept {
  const auto at = place_of(scalars, name);
  return at != scalars.end() && at->first == name ? at->second : 0;
}

void resource_amounts::set_scalar(std::string_view name, std::int64_t amount) {
  auto at = place_of(scalars, name);
  if (at != scalars.end() && at->first == name)
    at->second = amount;
  else
    scalars.emplace(at, name, amount);
}

void resource_amounts::add(const resource_amounts& o) {
  milli_cpu += o.milli_cpu;
  memory += o.memory;
  ephemeral_storage += o.ephemeral_storage;
  pods += o.pods;
  combine(scalars, o.scalars, std::plus());
}

void resource_amounts::subtract(const resource_amounts& o) {
  milli_cpu -= o.milli_cpu;
  memory -= o.memory;
  ephemeral_storage -= o.ephemeral_storage;
  pods -= o.pods;
  combine(scalars, o.scalars, std::minus());
}

void resource_amounts::raise_to(const resource_amounts& o) {
  milli_cpu = std::max(milli_cpu, o.milli_cpu);
  memory = std::max(memory, o.memory);
  ephemeral_storage = std::max(ephemeral_storage, o.ephemeral_storage);
  pods = std::max(pods, o.pods);
  combine(scalars, o.scalars, std::ranges::max);
}

resource_amounts pod_requests(corev1::pod_spec spec, missing_requests missing) {
  resource_amounts total, sidecars, init;
  for (const auto container : spec.containers())
    total.add(container_requests(container, missing));
  for (const auto container : spec.init_containers()) {
    auto requests = container_requests(container, missing);
    if (api::is_sidecar(container)) {
      total.add(requests);
      sidecars.add(requests);
      requests = sidecars;
    } else {
      requests.add(sidecars);
    }
    init.raise_to(requests);
  }
  total.raise_to(init);
  // Requests of the pod as a whole go before those of its containers.
  if (const auto whole = spec.resources().requests()) {
    auto own = resource_amounts::from_list(whole);
    if (whole.contains("cpu")) total.milli_cpu = own.milli_cpu;
    if (whole.contains("memory")) total.memory = own.memory;
    for (auto& [name, amount] : own.scalars)
      if (name.starts_with("hugepages-")) total.set_scalar(name, amount);
  }
  total.add(resource_amounts::from_list(spec.overhead()));
  return total;
}

} // namespace troupe::policies::scheduling
