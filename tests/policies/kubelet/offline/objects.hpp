#pragma once
#include "policies/kubelet/offline/state_file.hpp"
#include <initializer_list>

namespace troupe::policies::offline {

/// Returns an object with the members in `json`. Its UID is "u-" and its name.
inline api::object_ptr object(std::string_view ns, std::string_view name, std::string_view json = "{}",
                              std::int64_t revision = 10) {
  auto body = api::json::parse(json).as_object();
  auto& metadata = api::ensure_object(body, {"metadata"});
  metadata["name"] = name;
  metadata["uid"] = "u-" + std::string(name);
  if (!ns.empty()) metadata["namespace"] = ns;
  return api::object::make(std::move(body), revision);
}

inline api::object_table table(std::initializer_list<api::object_ptr> objects) {
  api::object_table out;
  for (const auto& each : objects)
    out.put(each);
  return out;
}

/// Returns the keys of a type's objects, each followed by a space.
inline std::string keys(const tables& state, const api::group_resource& type) {
  std::string out;
  for (const auto& each : state.at(type))
    out += each->key().text() + " ";
  return out;
}

} // namespace troupe::policies::offline
