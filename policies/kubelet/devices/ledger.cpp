#include "policies/kubelet/devices/ledger.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::devices {

namespace json = api::json;

namespace {

constexpr api::duration patience = std::chrono::minutes(5);

json::array list_of(const id_set& ids) { return json::array(ids.begin(), ids.end()); }

id_set set_of(const json::array* list) {
  id_set out;
  if (list)
    for (auto& id : *list)
      if (auto* text = id.if_string()) out.emplace(*text);
  return out;
}

id_set without(const id_set& all, const id_set& some) {
  id_set out;
  std::ranges::set_difference(all, some, std::inserter(out, out.end()));
  return out;
}

} // namespace

id_set choice::pick(const id_set& preferred) const {
  id_set out;
  for (auto* from : {&given, &preferred, &free})
    for (auto& id : *from)
      if (out.size() < count && (from != &preferred || free.contains(id))) out.insert(id);
  return out;
}

void ledger::list(const std::string& resource, id_set healthy, id_set broken, numa_nodes topology) {
  stocks_[resource] = {std::move(healthy), std::move(broken), std::nullopt, std::move(topology)};
}

std::map<std::string, json::array> ledger::health_of(std::string_view pod) const {
  std::map<std::string, json::array> out;
  for (const auto& each : given_) {
    if (each.pod != pod) continue;
    const auto stock = stocks_.find(each.resource);
    const bool is_known = stock != stocks_.end();
    json::array entries;
    for (const auto& id : each.devices) {
      std::string_view health = is_known && stock->second.broken.contains(id) ? "Unhealthy" : "Unknown";
      if (is_known && stock->second.healthy.contains(id)) health = "Healthy";
      entries.push_back(json::object{{"resourceID", id}, {"health", health}});
    }
    out[each.container].push_back(json::object{{"name", each.resource}, {"resources", std::move(entries)}});
  }
  return out;
}

std::vector<std::int64_t> ledger::numa_nodes_of(std::string_view resource, const std::string& id) const {
  const auto stock = stocks_.find(resource);
  if (stock == stocks_.end() || !stock->second.topology.contains(id)) return {};
  return stock->second.topology.at(id);
}

void ledger::leave(const std::string& resource, api::time_point now) {
  auto& stock = stocks_[resource];
  stock.broken.merge(stock.healthy);
  stock.healthy.clear();
  stock.left = now;
}

void ledger::expire(api::time_point now) {
  for (auto& [resource, stock] : stocks_)
    if (stock.left && now - *stock.left >= patience) stock.broken.clear();
}

node::device_amounts ledger::amounts() const {
  node::device_amounts out;
  for (auto& [resource, stock] : stocks_) {
    auto healthy = static_cast<std::int64_t>(stock.healthy.size());
    out[resource] = {healthy + static_cast<std::int64_t>(stock.broken.size()), healthy};
  }
  return out;
}

bool ledger::knows(std::string_view resource) const {
  return stocks_.contains(resource) || std::ranges::any_of(given_, [&](auto& a) { return a.resource == resource; });
}

void ledger::release(std::string_view pod) {
  std::erase_if(given_, [&](auto& a) { return a.pod == pod; });
}

void ledger::keep_only(const std::set<std::string>& pods) {
  std::erase_if(given_, [&](auto& a) { return !pods.contains(a.pod); });
}

error_or<std::optional<choice>> ledger::choose(const asker& who, const std::string& resource, std::size_t count) const {
  choice out;
  out.count = count;
  id_set taken, kept; // By anybody; by containers of the pod that run on.
  for (auto& a : given_) {
    if (a.resource != resource) continue;
    taken.insert(a.devices.begin(), a.devices.end());
    if (a.pod != who.pod) continue;
    if (a.container == who.container) {
      if (a.devices.size() == count) return std::nullopt;
      return failure(fmt::format("pod \"{}\" container \"{}\" changed request for resource \"{}\" from {} to {}",
                                 who.pod, who.container, resource, a.devices.size(), count));
    }
    bool ends = std::ranges::find(who.init, a.container) != who.init.end();
    (ends ? out.given : kept).insert(a.devices.begin(), a.devices.end());
  }
  if (count == 0) return std::nullopt;
  auto stock = stocks_.find(resource);
  if (stock == stocks_.end()) return failure(fmt::format("cannot allocate unregistered device {}", resource));
  if (stock->second.healthy.empty())
    return failure(fmt::format("no healthy devices present; cannot allocate unhealthy devices {}", resource));
  out.given = without(without(out.given, kept), stock->second.broken);
  out.free = without(stock->second.healthy, taken);
  if (auto needed = count - std::min(count, out.given.size()); out.free.size() < needed)
    return failure(fmt::format("requested number of devices unavailable for {}. Requested: {}, Available: {}", resource,
                               needed, out.free.size()));
  return out;
}

std::vector<const allocation*> ledger::of(std::string_view pod, std::string_view container) const {
  std::vector<const allocation*> out;
  for (auto& a : given_)
    if (a.pod == pod && a.container == container) out.push_back(&a);
  return out;
}

bool ledger::has(std::string_view pod, std::string_view container, std::string_view resource) const {
  return std::ranges::any_of(of(pod, container), [&](const auto* each) { return each->resource == resource; });
}

bool ledger::accounts_for(const api::object& pod, std::string_view resource) const {
  if (dra::is_provided_by_claim(pod, resource)) return true;
  for (const auto& container : node::containers_of(pod))
    for (auto [name, limit] : container.spec.resources().limits())
      if (name == resource && limit.value() > 0 && !has(pod.uid(), container.name(), resource)) return false;
  return true;
}

json::object ledger::checkpoint() const {
  json::array given, resources;
  for (auto& a : given_)
    given.push_back(json::object{{"pod", a.pod},
                                 {"container", a.container},
                                 {"resource", a.resource},
                                 {"devices", list_of(a.devices)},
                                 {"answer", a.answer}});
  for (auto& [resource, stock] : stocks_)
    resources.emplace_back(resource);
  return {{"version", 1}, {"resources", std::move(resources)}, {"given", std::move(given)}};
}

bool ledger::restore(const json::object& checkpoint) {
  for (auto& resource : set_of(api::array_at(checkpoint, {"resources"})))
    stocks_.try_emplace(resource);
  auto* given = api::array_at(checkpoint, {"given"});
  if (!given) return false;
  bool intact = true;
  for (auto& entry : *given) {
    auto text = [&](std::string_view name) { return std::string(api::string_at(entry, {name})); };
    auto* answer = api::object_at(entry, {"answer"});
    const auto* listed = api::array_at(entry, {"devices"});
    auto ids = set_of(listed);
    const bool named = !text("pod").empty() && !text("container").empty() && !text("resource").empty();
    if (named && answer && listed && !ids.empty() && ids.size() == listed->size())
      given_.push_back({text("pod"), text("container"), text("resource"), std::move(ids), *answer});
    else
      intact = false;
  }
  return intact;
}

} // namespace troupe::policies::devices
