#include "policies/apiserver/managed_fields/rules.hpp"
#include <algorithm>
#include <array>
#include <initializer_list>
#include <span>

namespace troupe::policies::managed_fields {

namespace {

using path = std::span<const std::string_view>;

/// Takes out the path and all below it.
void drop(field_set& from, path where) {
  auto at = std::find_if(from.nodes.begin(), from.nodes.end(), [&](auto& node) { return node.element == where[0]; });
  if (at == from.nodes.end()) return;
  if (where.size() > 1) drop(at->below, where.subspan(1));
  if (where.size() == 1 || (!at->member && at->below.empty())) from.nodes.erase(at);
}

void drop_all(field_set& from, std::initializer_list<std::initializer_list<std::string_view>> paths) {
  for (auto& each : paths)
    drop(from, {each.begin(), each.size()});
}

/// Leaves the paths that begin like one of these; "*" stands for any element.
void keep_only(field_set& from, std::span<const path> wanted) {
  std::erase_if(from.nodes, [&](field_node& node) {
    std::array<path, 4> next;
    std::size_t count = 0;
    for (auto& each : wanted) {
      if (each[0] != "*" && each[0] != node.element) continue;
      if (each.size() == 1) return false;
      next[count++] = each.subspan(1);
    }
    if (count > 0) keep_only(node.below, std::span(next).first(count));
    return count == 0 || (!node.member && node.below.empty());
  });
}

constexpr std::array<std::string_view, 1> status_alone{"f:status"};
constexpr std::array<std::string_view, 2> debugging{"f:spec", "f:ephemeralContainers"};
constexpr std::array<std::string_view, 4> sizes{"f:spec", "f:containers", "*", "f:resources"},
    policies_of_sizes{"f:spec", "f:containers", "*", "f:resizePolicy"},
    first_sizes{"f:spec", "f:initContainers", "*", "f:resources"},
    policies_of_first_sizes{"f:spec", "f:initContainers", "*", "f:resizePolicy"};

void keep_settable_in_status(field_set& all, std::string_view kind) {
  drop_all(all, {{"f:spec"}});
  if (kind == "Deployment") drop_all(all, {{"f:metadata", "f:labels"}});
  if (kind == "Pod") drop_all(all, {{"f:metadata", "f:deletionTimestamp"}, {"f:metadata", "f:ownerReferences"}});
  if (kind == "CertificateSigningRequest") drop_all(all, {{"f:status", "f:conditions"}});
  if (kind == "VolumeAttachment") drop_all(all, {{"f:metadata"}});
}

} // namespace

void keep_settable(field_set& all, const schema::descriptor& type, std::string_view subresource) {
  if (all.empty()) return;
  if (subresource == "status" && type.custom) return keep_only(all, std::array<path, 1>{status_alone});
  if (subresource == "status") return keep_settable_in_status(all, type.gvk.kind);
  if (subresource == "approval") return drop_all(all, {{"f:spec"}, {"f:status", "f:certificate"}});
  if (subresource == "ephemeralcontainers") return keep_only(all, std::array<path, 1>{debugging});
  if (subresource == "resize")
    return keep_only(all, std::array<path, 4>{sizes, policies_of_sizes, first_sizes, policies_of_first_sizes});
  if (type.has_status()) drop_all(all, {{"f:status"}});
}

void drop_ownerless(field_set& all) {
  drop_all(all, {{"f:apiVersion"}, {"f:kind"}});
  auto at = std::find_if(all.nodes.begin(), all.nodes.end(), [](auto& node) { return node.element == "f:metadata"; });
  if (at == all.nodes.end()) return;
  at->member = false;
  std::erase_if(at->below.nodes, [](const field_node& node) {
    constexpr std::array<std::string_view, 9> system{"f:name",       "f:namespace",     "f:creationTimestamp",
                                                     "f:selfLink",   "f:uid",           "f:clusterName",
                                                     "f:generation", "f:managedFields", "f:resourceVersion"};
    return node.below.empty() && std::find(system.begin(), system.end(), node.element) != system.end();
  });
  if (at->below.empty()) all.nodes.erase(at);
}

} // namespace troupe::policies::managed_fields
