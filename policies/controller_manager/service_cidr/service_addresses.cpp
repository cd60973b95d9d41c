#include "policies/controller_manager/service_cidr/service_addresses.hpp"
#include "policies/api/editors/networking_v1.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/text/address_span.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view range_finalizer = "networking.k8s.io/service-cidr-finalizer";
constexpr api::duration range_grace = std::chrono::seconds(10);

bool is_left_behind(const api::object& address, const api::object_table& all_services) {
  if (!strategy::is_of_service(address.body())) return false;
  auto parent = all_services.find(strategy::parent_of(address));
  return !parent ||
         std::ranges::count(services::cluster_ips_of(*parent), address.name(), &text::ip_address::to_string) == 0;
}

void add_spans(std::vector<services::address_span>& out, networkingv1::service_cidr range) {
  for (const auto cidr : range.spec().cidrs())
    if (auto span = services::parse_span(cidr)) out.push_back(*span);
}

bool is_range_needed(const service_addresses_view& view, const api::object& range) {
  std::vector<services::address_span> own, others;
  add_spans(own, range);
  for (auto& each : view.ranges)
    if (!each->deleting()) add_spans(others, *each);
  auto depends = [&](std::string_view text) {
    auto address = services::parse_any_ip(text);
    auto has = [&](auto& span) { return span.contains(*address); };
    return address && std::ranges::any_of(own, has) && std::ranges::none_of(others, has);
  };
  for (auto& each : view.services)
    for (const auto& address : services::cluster_ips_of(*each))
      if (depends(address.to_string())) return true;
  for (auto& each : view.addresses)
    if (strategy::is_of_service(each->body()) && depends(each->name())) return true;
  return false;
}

} // namespace

plan plan_address_of_service(const service_addresses_view& view, const api::object_key& key) {
  plan out;
  auto service = view.services.find(key);
  if (!service) return out;
  for (const auto& address : services::cluster_ips_of(*service)) {
    if (auto there = view.addresses.find({"", address.to_string()})) {
      if (!is_left_behind(*there, view.services)) continue;
      out.then(remove(strategy::addresses_type, *there));
    }
    out.then(create(strategy::addresses_type, strategy::address_object(*service, address)));
  }
  return out;
}

plan plan_ip_address(const service_addresses_view& view, const api::object_key& key) {
  plan out;
  if (auto address = view.addresses.find(key);
      address && !address->deleting() && is_left_behind(*address, view.services))
    out.then(remove(strategy::addresses_type, *address));
  return out;
}

plan plan_service_range(const service_addresses_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto range = view.ranges.find(key);
  if (!range) return out;
  auto body = editable(*range);
  auto tell = [&](const condition_change& change) {
    if (set_condition(networkingv1::service_cidr_editor(body).status().document(), change, now))
      out.then(update(strategy::ranges_type, body, "status"));
  };
  if (!metadata_of(*range).finalizers().contains(range_finalizer)) {
    if (range->deleting()) return out;
    edit_metadata(body).add_to_finalizers(range_finalizer);
    out.then(update(strategy::ranges_type, body));
  } else if (!range->deleting()) {
    tell({"Ready", "True", "", "Kubernetes Service CIDR is ready"});
  } else if (is_range_needed(view, *range)) {
    tell({"Ready", "False", "Terminating",
          "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR"});
  } else if (auto due = metadata_of(*range).deletion_timestamp().value_or(now) + range_grace; due > now) {
    out.look_again_after(due - now);
  } else {
    remove_finalizer(body, range_finalizer);
    out.then(update(strategy::ranges_type, body));
  }
  return out;
}

} // namespace troupe::policies::controllers
