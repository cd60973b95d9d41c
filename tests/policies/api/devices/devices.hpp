#pragma once
#include "policies/api/json.hpp"
#include "policies/scheduler/devices/allocator.hpp"
#include <algorithm>
#include <gmock/gmock.h>

/// Objects of tests, from JSON with single quotes; a backquote stands for a single quote.
namespace troupe::policies::dra {

inline json::object written(std::string text) {
  std::ranges::replace(text, '\'', '"');
  std::ranges::replace(text, '`', '\'');
  return json::parse(text).as_object();
}
inline api::object_ptr stored(const std::string& text) { return api::object::make(written(text)); }

/// Of the driver "d.io". `place`: which nodes reach it.
inline api::object_ptr slice(const std::string& name, const std::string& devices,
                             const std::string& place = "'nodeName':'n1'",
                             const std::string& of_pool = "'name':'p','generation':1,'resourceSliceCount':1") {
  return stored("{'metadata':{'name':'" + name + "'},'spec':{'driver':'d.io'," + place + ",'pool':{" + of_pool +
                "},'devices':[" + devices + "]}}");
}
inline api::object_ptr claim_for(const std::string& requests, const std::string& more = "",
                                 const std::string& name = "c") {
  return stored("{'metadata':{'name':'" + name + "','namespace':'n'},'spec':{'devices':{'requests':[" + requests + "]" +
                more + "}}}");
}
inline std::string exactly(const std::string& name, const std::string& more = "") {
  return "{'name':'" + name + "','exactly':{'deviceClassName':'any'" + more + "}}";
}
inline std::string selecting(const std::string& expression) {
  return ",'selectors':[{'cel':{'expression':'" + expression + "'}}]";
}
inline api::object_ptr holder_of(const std::string& name, const std::string& device, const std::string& more = "") {
  return stored("{'metadata':{'name':'" + name +
                "','namespace':'n'},'status':{'allocation':{'devices':{'results':[{'driver':'d.io','pool':'p',"
                "'device':'" +
                device + "'" + more + "}]}}}}");
}

struct with_devices : testing::Test {
  inventory all;
  std::uint64_t spent = 0;
  json::object last; ///< the allocation of the last claim

  with_devices() { all.change(classes_type, nullptr, stored("{'metadata':{'name':'any'}}")); }
  void offer(const api::object_ptr& devices) { all.change(slices_type, nullptr, devices); }

  /// "request=device …" for the node n1, which every node selector matches; or the refusal.
  std::string given(const std::vector<api::object_ptr>& claims) {
    std::vector<wanted_devices> wanted;
    for (auto& each : claims) {
      auto read = read_requests(each, all.classes());
      if (!read) return read.error().message();
      wanted.push_back(*read);
    }
    auto found = allocate(wanted, all, {"n1", [](auto) { return true; }}, search_work_max, spent);
    if (!found) return found.error().message;
    std::string out;
    for (auto& each : found->of_claims)
      for (auto& result : api::list_at(last = each, {"devices", "results"}))
        out.append(out.empty() ? "" : " ")
            .append(api::string_at(result, {"request"}))
            .append("=")
            .append(api::string_at(result, {"device"}));
    return out;
  }
};

} // namespace troupe::policies::dra
