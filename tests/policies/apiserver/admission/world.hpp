#pragma once
#include "policies/apiserver/admission/chain.hpp"
#include "policies/apiserver/interface/resource_quota.hpp"
#include <gtest/gtest.h>
#include <map>

namespace troupe::policies::admission {

inline api::json::object parse(std::string_view text) { return api::json::parse(text).as_object(); }
inline api::object_ptr make(std::string_view text) { return api::object::make(parse(text)); }

/// What plugins can look up, and a request about it.
struct world : lookup {
  std::map<std::string, api::object_ptr, std::less<>> namespaces{
      {"n", make(R"({"metadata":{"name":"n"},"status":{"phase":"Active"}})")}};
  std::map<std::string, api::object_ptr, std::less<>> accounts{
      {"default", make(R"({"metadata":{"name":"default","namespace":"n"}})")}};
  std::map<std::string, api::object_ptr, std::less<>> pods, nodes, runtimes, claims, volumes, drivers;
  std::vector<api::object_ptr> ranges, quotas, priorities, storages, ingresses;

  api::object_ptr find(const api::group_resource& type, const api::object_key& key) const override {
    static const std::map<api::group_resource, std::map<std::string, api::object_ptr, std::less<>> world::*> maps{
        {types::namespaces, &world::namespaces},
        {types::service_accounts, &world::accounts},
        {types::pods, &world::pods},
        {types::nodes, &world::nodes},
        {types::runtime_classes, &world::runtimes},
        {types::claims, &world::claims},
        {types::volumes, &world::volumes},
        {types::drivers, &world::drivers}};
    if (type == types::priority_classes) {
      for (auto& p : priorities)
        if (p->name() == key.name) return p;
      return nullptr;
    }
    auto& all = this->*maps.at(type);
    auto found = all.find(key.name);
    return found == all.end() ? nullptr : found->second;
  }
  std::vector<api::object_ptr> list(const api::group_resource& type, std::string_view) const override {
    static const std::map<api::group_resource, std::vector<api::object_ptr> world::*> lists{
        {types::limit_ranges, &world::ranges},
        {types::quotas, &world::quotas},
        {types::priority_classes, &world::priorities},
        {types::storage_classes, &world::storages},
        {types::ingress_classes, &world::ingresses}};
    return this->*lists.at(type);
  }

  // The request: by default the creation of a pod.
  request req{.resource = {"", "pods"}, .kind = {"", "v1", "Pod"}, .ns = "n"};
  api::json::object body, before;
  std::uint64_t seed = 1;
  std::function<std::uint64_t()> random = [this] { return seed = seed * 6364136223846793005u + 1442695040888963407u; };

  world() {
    req.random = &random;
    req.now = *api::parse_time("2026-01-01T12:00:00Z");
    set(R"({"metadata":{"name":"p","namespace":"n"},"spec":{"containers":[{"name":"c"}]}})");
  }
  void set(std::string_view text) {
    body = parse(text);
    req.object = &body;
  }
  void set_old(std::string_view text) {
    before = parse(text);
    req.old = &before;
  }
  void about(std::string group, std::string resource, std::string kind) {
    req.resource = {group, resource};
    req.kind = {group, "v1", kind};
  }
  std::string mutated() {
    auto out = mutate(req, *this);
    return out ? "" : out.error().message;
  }
  std::string checked() {
    auto out = check(req, *this);
    return out ? "" : out.error().message;
  }
  std::string at_path(api::path where) const {
    auto* found = api::find(body, where);
    return found ? api::json::serialize(*found) : "-";
  }
};

} // namespace troupe::policies::admission
