#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace troupe::actors::kubelet::testing {

/// The API as far as a kubelet sees it: objects by "resource/ns/name", informers that tell each change at once.
struct fake_cluster {
  std::map<std::string, api::object_ptr> objects;
  std::vector<apiserver::call> calls;
  std::vector<caf::actor> watchers[4];  ///< of pods, configmaps, secrets, services
  std::int64_t revision = 100;
  int fail_next = 0;                    ///< so many calls are answered with 500
  int tokens = 0;
  std::function<void()> at_token;       ///< happens while a request for a token is under way

  void put(const std::string& resource, api::json::object body);
  void remove(const std::string& resource, const api::object_key& key);
  void tell(const std::string& resource, object_handle before, object_handle after);
  apiserver::reply answer(const apiserver::call& c);
  [[nodiscard]] int count(apiserver::verb what, const std::string& resource, const std::string& subresource = {}) const;
};

} // namespace troupe::actors::kubelet::testing
