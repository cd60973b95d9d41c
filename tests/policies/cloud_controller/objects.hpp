#pragma once
#include "policies/api/object_table.hpp"
#include "policies/cloud_controller/protocol.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cloud {

inline json::object document(const std::string& text) { return json::parse(text).as_object(); }
inline api::object_ptr object_of(const std::string& text) { return api::object::make(document(text), 7); }

inline api::object_ptr node_of(const std::string& spec, bool ready = true, const std::string& name = "n1") {
  return object_of(R"({"metadata":{"name":")" + name + R"("},"spec":)" + spec + R"(,"status":{
    "addresses":[{"type":"InternalIP","address":"10.0.0.1"}],"conditions":[{"type":"Ready","status":")" +
                   (ready ? "True" : "Unknown") + R"("}]}})");
}

} // namespace troupe::policies::cloud
