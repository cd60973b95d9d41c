#include "policies/apiserver/pipeline/growth.hpp"
#include "policies/api/document_text.hpp"
#include "policies/api/json.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/framework/health/problems/near_memory_budget.hpp"
#include "policies/framework/health/problems/near_storage_quota.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::policies::pipeline {

namespace {

constexpr std::string_view lease_type = "leases.coordination.k8s.io";

/// Returns by how much an update grows one member of an object, including its key.
std::int64_t member_growth(const api::json::object& before, const api::json::object& after, std::string_view key) {
  const auto size_in = [key](const api::json::object& parent) -> std::int64_t {
    const auto* value = parent.if_contains(key);
    return value ? std::ssize(key) + 4 + api::value_size(*value) : 0;
  };
  return size_in(after) - size_in(before);
}

std::int64_t metadata_growth(const proposed_write& write, std::string_view key) {
  return member_growth(api::object_or_empty(*write.old_body, {"metadata"}),
                       api::object_or_empty(write.body, {"metadata"}), key);
}

struct update_growth {
  explicit update_growth(const proposed_write& write)
      : total(api::document_size(write.body) - api::document_size(*write.old_body)),
        content(total - metadata_growth(write, "managedFields") - metadata_growth(write, "generation") -
                metadata_growth(write, "resourceVersion")) {}
  [[nodiscard]] std::int64_t larger() const { return std::max(total, content); }

  std::int64_t total;
  std::int64_t content; ///< Without managedFields and counters, which also grow when a write removes something
};

bool is_from_component(const proposed_write& write) {
  return write.in_process || write.user.starts_with("system:kube-") || write.user.starts_with("system:node:") ||
         write.user.starts_with("system:serviceaccount:kube-system:");
}

bool scales_down(const proposed_write& write) {
  return api::int_at(write.body, {"spec", "replicas"}) < api::int_at(*write.old_body, {"spec", "replicas"});
}

/// The status of a custom resource can hold any data, so a large one counts as growth.
bool is_usual_status_update(const proposed_write& write) {
  constexpr std::int64_t status_max = std::int64_t{16} << 10;
  return !write.subresource.empty() && api::document_size(api::object_or_empty(write.body, {"status"})) <= status_max;
}

/// A control character is stored as six bytes. The store takes 8 MiB, and a deletion must still fit.
api::result<void> check_stored_size(const proposed_write& write, std::int64_t size) {
  constexpr std::int64_t stored_max = std::int64_t{7} << 20, escape_bytes = 6;
  if (size * escape_bytes <= stored_max) return {};
  const auto stored = std::ssize(api::stored_text(write.body));
  if (stored <= stored_max || (write.old_body && stored <= std::ssize(api::stored_text(*write.old_body)))) return {};
  return api::failure(
      api::request_entity_too_large(fmt::format("{} \"{}\" would have {} bytes with JSON escapes, and the limit is {}",
                                                write.type.text(), write.key.name, stored, stored_max)));
}

/// Whether an update is part of running or repairing what already exists.
bool is_maintenance(const proposed_write& write) {
  constexpr std::int64_t edit_max = 256, lease_max = 1024, routine_max = std::int64_t{64} << 10;
  const update_growth growth(write);
  if (growth.total > routine_max) return false;
  return growth.content <= (write.type.text() == lease_type ? lease_max : edit_max) || is_usual_status_update(write) ||
         is_from_component(write) || scales_down(write);
}

/// Whether the usage has continued to grow well past the critical level.
bool is_at_ceiling(const capacity::restriction& state) {
  const auto margin = state.limit / (state.kind == capacity::resource::memory ? 32 : 10);
  return state.used >= threshold(state.kind, state.limit, capacity::pressure::critical) + margin;
}

/// The maintenance that remains at the ceiling. Its limits apply to the result, so repeating it cannot add more.
bool is_bounded_maintenance(const proposed_write& write) {
  constexpr std::int64_t status_max = 1024, lease_max = 2048, system_object_max = std::int64_t{64} << 10;
  constexpr std::size_t managers_max = 16;
  if (write.in_process) return true; // Troupe's components derive their updates from existing objects.
  const auto size = api::document_size(write.body);
  if ((is_from_component(write) || write.type.text() == "nodes") && size <= system_object_max) return true;
  if (write.type.text() == lease_type && size <= lease_max) return true;
  auto added = update_growth(write).content;
  if (const auto* status = write.body.if_contains("status"); status && api::value_size(*status) <= status_max)
    added -= member_growth(*write.old_body, write.body, "status");
  const auto managers = [](const api::json::object& body) {
    return api::list_at(body, {"metadata", "managedFields"}).size();
  };
  return added <= 0 && managers(write.body) <= std::max(managers(*write.old_body), managers_max);
}

/// Returns the size to which the objects with the write's type and namespace may grow despite the restriction.
std::uint64_t reserved_bytes(const proposed_write& write, const capacity::restriction& state) {
  const auto is_one_of = [type = write.type.text()](std::initializer_list<std::string_view> types) {
    return std::ranges::find(types, type) != types.end();
  };
  const auto for_system = std::max(state.limit / 256, std::uint64_t{512} << 10), for_tenant = for_system / 8;
  const bool is_system = write.key.ns == "kube-system" || write.key.ns == "kube-node-lease" ||
                         is_one_of({"nodes", "csinodes.storage.k8s.io", "volumeattachments.storage.k8s.io",
                                    "certificatesigningrequests.certificates.k8s.io"}) ||
                         (is_from_component(write) && is_one_of({"endpoints", "endpointslices.discovery.k8s.io"}));
  if (is_system) return for_system;
  if (is_one_of({lease_type, "resourcequotas", "podcertificaterequests.certificates.k8s.io"})) return for_tenant;
  // A small application can still replace its pods.
  return state.level < capacity::pressure::critical && is_one_of({"pods"}) ? for_tenant : 0;
}

api::status no_capacity(const proposed_write& write, const capacity::restriction& state) {
  const auto affected = state.level == capacity::pressure::high
                            ? fmt::format("namespace {}, which is among the largest,", write.key.ns)
                            : std::string("the cluster");
  // The text has no measurement, because controllers copy it into conditions and would rewrite them at every retry.
  const bool is_memory = state.kind == capacity::resource::memory;
  auto status = api::forbidden(
      write.type, write.key.name,
      fmt::format("{} {}, because node {} is close to its {}. {}", affected, causes::store_full.text, state.node,
                  is_memory ? "memory budget" : "storage quota", capacity::remedy_text(state.kind)));
  status.details.causes.push_back(
      {is_memory ? health::near_memory_budget.reason : health::near_storage_quota.reason, usage_text(state), ""});
  return status;
}

} // namespace

api::result<void> check_object_size(const proposed_write& write) {
  const auto size = api::document_size(write.body);
  if (write.deletes) return {};
  if (size <= object_bytes_max) return check_stored_size(write, size);
  if (write.old_body) {
    constexpr std::int64_t manager_entry_max = 1024;
    const update_growth growth(write);
    const bool reduces = growth.content < 0 || (growth.content == 0 && scales_down(write));
    const bool was_too_large = size - growth.total > object_bytes_max;
    if (growth.total <= (reduces && was_too_large ? manager_entry_max : 0)) return {};
  }
  return api::failure(
      api::request_entity_too_large(fmt::format("{} \"{}\" would have {} bytes, and the limit is {}", write.type.text(),
                                                write.key.name, size, object_bytes_max)));
}

api::result<void> check_capacity(const proposed_write& write, std::int64_t type_bytes,
                                 std::span<const capacity::restriction> restrictions) {
  // The API server needs its default objects to start, and joins and settings must keep working.
  if (write.deletes || (write.in_process && write.user == "system:admin")) return {};
  for (const auto& state : restrictions) {
    if (state.level < capacity::pressure::full && std::ranges::count(state.namespaces, write.key.ns) == 0) continue;
    if (write.old_body && is_maintenance(write) && (!is_at_ceiling(state) || is_bounded_maintenance(write))) continue;
    const auto added = write.old_body ? update_growth(write).larger() : api::document_size(write.body);
    if (added > 0 && std::cmp_greater(type_bytes + added, reserved_bytes(write, state)))
      return api::failure(no_capacity(write, state));
  }
  return {};
}

} // namespace troupe::policies::pipeline
