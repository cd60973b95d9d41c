#pragma once
#include "policies/proxy/interface/served_ingress.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::ingress {

/// `members` are those beside the metadata; the key is "namespace/name" or "name".
inline api::object_ptr named(const std::string& key, const std::string& members, const std::string& metadata = "") {
  auto body = api::json::parse(R"({"metadata": {)" + metadata + "}, " + members + "}").as_object();
  auto slash = key.find('/');
  api::ensure_object(body, {"metadata"})["name"] = key.substr(slash + 1);
  if (slash != key.npos) api::ensure_object(body, {"metadata"})["namespace"] = key.substr(0, slash);
  return api::object::make(std::move(body));
}

inline api::object_table table_of(std::initializer_list<api::object_ptr> objects) {
  api::object_table out;
  for (auto& each : objects)
    out.put(each);
  return out;
}

inline api::object_table both_classes(bool ours_is_default = true) {
  return table_of(
      {api::object::make(own_class(ours_is_default)), named("other", R"("spec": {"controller": "a.b/c"})")});
}

} // namespace troupe::policies::ingress
