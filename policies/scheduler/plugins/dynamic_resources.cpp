#include "policies/scheduler/plugins/dynamic_resources.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/node_features.hpp"
#include "policies/scheduler/devices/allocator.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::scheduling {

/// The claims to allocate on the nodes that need DRA for the same extended resources.
struct node_claims {
  std::string refused;
  std::vector<dra::wanted_devices> open;
  dra::extended_claim extended; ///< The claim is null if the node needs none.
};

/// The claims of a pod in one attempt.
struct devices_view {
  std::string refused; ///< for all nodes
  std::vector<api::object_ptr> allocated;
  std::vector<dra::wanted_devices> open;
  api::object_ptr pod;
  dra::classes_by_resource extended_classes;
  api::object_ptr existing_extended; ///< From an earlier attempt. It is also in `allocated` or `open`.
  mutable std::map<dra::classes_by_resource, node_claims> variants;
  mutable std::map<const api::json::object*, std::vector<node_term>> terms; ///< of node selectors, read once
  mutable std::map<std::string, std::int64_t> preferences;                  ///< by node
  mutable std::uint64_t spent = 0;
};

namespace {

constexpr std::string_view claim_elsewhere = "resourceclaim not available on the node";
/// When the searches of one attempt have had so much, each further node gets only what an easy case needs.
constexpr std::uint64_t attempt_work_max = 4 * dra::search_work_max, easy_search_work = 10'000;

bool selects_node(const devices_view& view, corev1::node_selector selector, const node_info& node) {
  auto [at, fresh] = view.terms.try_emplace(&selector.document());
  if (fresh) at->second = node_terms_of(selector);
  return std::ranges::any_of(at->second, [&](auto& t) { return t.matches(node.name(), node.object()->labels()); });
}

bool is_available_on(const devices_view& view, const api::object& claim, const node_info& node) {
  const auto selector = dra::allocation_of(claim).node_selector();
  return !selector || selects_node(view, selector, node);
}

/// Fails if the claim rules out every node.
error_or<> add_device_claim(devices_view& out, const pod_info& pod, const dra::pod_claim& entry,
                            const dra::inventory& all) {
  if (entry.claim.empty()) return failure(fmt::format("pod \"{}\": ResourceClaim not created yet", pod.key.text()));
  auto claim = all.claims().find({pod.key.ns, std::string(entry.claim)});
  if (!claim) return failure(fmt::format("could not find ResourceClaim \"{}/{}\"", pod.key.ns, entry.claim));
  if (claim->deleting()) return failure(fmt::format("resourceclaim \"{}\" is being deleted", entry.claim));
  if (auto checked = dra::check_claim_owner(*pod.object, entry, *claim); !checked) return checked;
  if (dra::allocation_of(*claim)) {
    out.allocated.push_back(claim);
    if (all.is_contested(*claim))
      return failure(
          fmt::format("resourceclaim \"{}\" has a device that is also allocated to another claim", entry.claim));
    if (auto checked = all.check_device_binding(*claim); !checked) return checked;
    bool full = dra::users_of(*claim).size() >= dra::users_max && !dra::is_reserved_for(*claim, pod.uid);
    return full ? failure("resourceclaim in use") : error_or<>();
  }
  if (all.is_assumed(claim->key()))
    return failure(fmt::format("resource claim {} is in the process of being allocated", claim->key().text()));
  auto wanted = dra::read_requests(claim, all.classes());
  if (!wanted) return failure(wanted.error());
  out.open.push_back(std::move(*wanted));
  return {};
}

dra::classes_by_resource extended_classes_of(const pod_info& pod, const dra::inventory& all) {
  dra::classes_by_resource out;
  for (const auto& [resource, count] : pod.requests.scalars)
    if (const auto name = all.class_for(resource); count > 0 && !name.empty()) out.emplace(resource, name);
  return out;
}

devices_view view_devices(const pod_info& pod, const cluster& all) {
  devices_view out;
  std::set<std::string_view> seen;
  out.pod = pod.object;
  out.extended_classes = extended_classes_of(pod, all.devices);
  out.existing_extended = extended_claim_of(pod, all.devices);
  auto entries = dra::claims_of(*pod.object);
  std::erase_if(entries, [](const auto& entry) { return entry.extended; }); // The pod's status may be outdated.
  if (out.existing_extended) entries.push_back({{}, {}, out.existing_extended->name(), true});
  for (const auto& entry : entries)
    if (out.refused.empty() && seen.insert(entry.claim).second)
      if (auto added = add_device_claim(out, pod, entry, all.devices); !added) out.refused = added.error().message();
  return out;
}

const node_claims& claims_on(const devices_view& view, const cluster& all, const node_info& node) {
  auto classes = view.extended_classes;
  std::erase_if(classes, [&](const auto& each) { return node.allocatable().scalar(each.first) > 0; });
  const auto [at, is_new] = view.variants.try_emplace(classes);
  auto& out = at->second;
  if (!is_new) return out;
  out.open = view.open;
  if (!classes.empty()) out.extended = dra::make_extended_claim(*view.pod, classes);
  if (view.existing_extended) {
    if (classes.empty() || !api::semantically_equal(out.extended.claim->spec(), view.existing_extended->spec()))
      out.refused = claim_elsewhere;
    out.extended.claim = view.existing_extended;
  } else if (out.extended.claim) {
    if (auto wanted = dra::read_requests(out.extended.claim, all.devices.classes()))
      out.open.push_back(std::move(*wanted));
    else
      out.refused = wanted.error().message();
  }
  return out;
}

const devices_view& devices_in(const cycle& c) {
  if (!c.devices) c.devices = std::make_shared<const devices_view>(view_devices(c.pod, c.all));
  return *c.devices;
}

tl::expected<dra::allocations, status> allocate_on(const devices_view& view, const cluster& all,
                                                   const node_info& node) {
  constexpr auto rejected = code::unschedulable_and_unresolvable; // No pod is preempted for its devices.
  if (!view.refused.empty()) return tl::unexpected(status(rejected, view.refused));
  for (auto& claim : view.allocated)
    if (!is_available_on(view, *claim, node)) return tl::unexpected(status(rejected, std::string(claim_elsewhere)));
  const auto& claims = claims_on(view, all, node);
  if (!claims.refused.empty()) return tl::unexpected(status(rejected, claims.refused));
  // An older kubelet would start the containers without their devices.
  if (claims.extended.claim && !api::node_supports(*node.object(), "DRAExtendedResource"))
    return tl::unexpected(status(rejected, "node(s) must be upgraded to provide extended resources through DRA"));
  if (claims.open.empty()) return dra::allocations{};
  dra::target_node target{node.name(), [&](auto selector) { return selects_node(view, selector, node); }};
  auto work = view.spent < attempt_work_max ? dra::search_work_max : easy_search_work;
  auto found = dra::allocate(claims.open, all.devices, target, work, view.spent);
  if (found) return std::move(*found);
  // A faulty selector must not go unnoticed just because it works for the devices of another node.
  return tl::unexpected(status(found.error().selector_error ? code::error : rejected,
                               fmt::format("cannot allocate all claims ({})", found.error().message)));
}

status filter_devices(const cycle& c, const node_info& node) {
  auto& view = devices_in(c);
  auto found = allocate_on(view, c.all, node);
  if (!found) return std::move(found.error());
  if (found->preference > 0) view.preferences[node.name()] = found->preference;
  return {};
}

bool may_bring_devices(const pod_info& pod, const cluster_event& e) {
  if (e.what != cluster_event::kind::devices_changed) return e.what != cluster_event::kind::pod_removed;
  if (!e.storage || metav1::owner_reference(e.storage->controller_owner()).uid() == pod.uid) return true;
  auto own = dra::claims_of(*pod.object);
  return e.storage->ns() == pod.key.ns &&
         std::ranges::any_of(own, [&](auto& entry) { return entry.claim == e.storage->name(); });
}

} // namespace

bool uses_devices(const pod_info& pod, const dra::inventory& all) {
  if (dra::has_claims(*pod.object)) return true;
  return !pod.requests.scalars.empty() && (!extended_classes_of(pod, all).empty() || extended_claim_of(pod, all));
}

api::object_ptr extended_claim_of(const pod_info& pod, const dra::inventory& all) {
  if (pod.requests.scalars.empty()) return nullptr;
  for (const auto& claim : all.claims().controlled_by(pod.key.ns, pod.uid))
    if (dra::is_extended_claim(*claim)) return claim;
  return nullptr;
}

std::optional<device_plan> choose_devices(const pod_info& pod, const cluster& all, const node_info& node) {
  auto view = view_devices(pod, all);
  auto found = allocate_on(view, all, node);
  if (!found) return std::nullopt;
  const auto& claims = claims_on(view, all, node);
  const auto& extended = claims.extended;
  device_plan out;
  for (auto& claim : view.allocated)
    out.claims.push_back({claim, std::nullopt});
  for (std::size_t i = 0; i < claims.open.size(); ++i) {
    const auto& claim = claims.open[i].claim;
    out.claims.push_back({claim, std::move(found->of_claims[i]), claim == extended.claim && !view.existing_extended});
  }
  if (extended.claim)
    out.extended_status.emplace(
        api::json::object{{"requestMappings", extended.mappings}, {"resourceClaimName", extended.claim->name()}});
  else if (!view.extended_classes.empty() || corev1::pod(*pod.object).status().extended_resource_claim_status())
    out.extended_status.emplace(nullptr);
  return out;
}

error_or<> check_devices_reserved(const pod_info& pod, const cluster& all, const node_info& node) {
  auto view = view_devices(pod, all);
  if (!view.refused.empty()) return failure(view.refused);
  bool kept = claims_on(view, all, node).open.empty() && std::ranges::all_of(view.allocated, [&](auto& claim) {
                return dra::is_reserved_for(*claim, pod.uid) && is_available_on(view, *claim, node);
              });
  return kept ? error_or<>() : failure("a claim got deallocated elsewhere in the meantime");
}

std::vector<api::object_ptr> claims_to_deallocate(const pod_info& pod, const cluster& all, const diagnosis& why) {
  std::vector<api::object_ptr> out;
  if (!uses_devices(pod, all.devices)) return out;
  auto view = view_devices(pod, all);
  for (auto& claim : view.allocated) {
    const bool reserved = dra::is_reserved_for(*claim, pod.uid);
    const bool failed = !all.devices.check_device_binding(*claim);
    // All pods that wait for a failed device release the claim, and the last one deallocates it.
    if (dra::users_of(*claim).size() > (reserved ? 1U : 0U) && !(failed && reserved)) continue;
    bool hinders = std::ranges::any_of(why.rejected, [&](auto& each) {
      auto& reasons = each.second.reasons();
      return !reasons.empty() && reasons.front() == claim_elsewhere && !is_available_on(view, *claim, *each.first);
    });
    if (hinders || failed || claim == view.existing_extended || all.devices.is_contested(*claim)) out.push_back(claim);
  }
  return out;
}

plugin dynamic_resources::make() {
  plugin p;
  p.name = "DynamicResources";
  p.pre_filter = [](cycle& c) {
    if (!uses_devices(c.pod, c.all.devices)) return status(code::skip);
    auto& refused = devices_in(c).refused;
    return refused.empty() ? status() : status(code::unschedulable_and_unresolvable, refused);
  };
  p.filter = filter_devices;
  p.pre_score = [](cycle& c) { return c.devices && !c.devices->preferences.empty() ? status() : status(code::skip); };
  p.score = [](const cycle& c, const node_info& node) { return c.devices->preferences[node.name()]; };
  p.normalize = [](std::span<std::int64_t> scores) {
    auto lowest = std::ranges::min(scores);
    for (auto& each : scores)
      each -= lowest;
    normalize_scores(scores, direction::straight);
  };
  p.weight = 2;
  p.needs_devices = true;
  p.hint = may_bring_devices;
  return p;
}

} // namespace troupe::policies::scheduling
