#pragma once
#include "tests/policies/apiserver/registry/by_name.hpp"
#include <algorithm>
#include <gtest/gtest.h>

namespace troupe::policies::warnings {

inline api::json::object parsed(std::string_view text) { return api::json::parse(text).as_object(); }

/// What is said of a new object of that kind.
inline texts said(std::string_view kind, std::string_view body) {
  auto all = kinds::all();
  auto found = std::ranges::find_if(all, [&](auto& each) { return each.name == kind; });
  return on_create(found == all.end() ? nullptr : found->rules.warn, parsed(body));
}

/// What is said of a new pod with this spec.
inline texts said_of_pod(std::string_view spec) {
  return said("Pod", R"({"metadata": {"name": "web"}, "spec": )" + std::string(spec) + "}");
}

} // namespace troupe::policies::warnings
