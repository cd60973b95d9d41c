#include "actors/apiserver/cache_follower.hpp"
#include "actors/apiserver/handlers/view.hpp"

namespace troupe::actors::apiserver {

const std::vector<api::group_resource>& cache_follower::always() {
  static const std::vector<api::group_resource> all = [] {
    // What references of pods, tokens, evictions and the ways to pods are looked up in.
    std::vector<api::group_resource> out{{"", "pods"},
                                         {"", "nodes"},
                                         {"", "secrets"},
                                         {"", "services"},
                                         {"", "endpoints"},
                                         {"discovery.k8s.io", "endpointslices"},
                                         {"policy", "poddisruptionbudgets"}};
    auto& admission = admission_view::types();
    out.insert(out.end(), admission.begin(), admission.end());
    return out;
  }();
  return all;
}

void cache_follower::follow(const std::string& type) {
  if (followed_.insert(type).second) watch_(type);
}

void cache_follower::when_there(const api::group_resource& type, std::function<void()> then) {
  auto text = type.text();
  if (!followed_.contains(text)) {
    follow(text);
    awaited_[text];
    later_([=, this] { came(text); });
  }
  auto found = awaited_.find(text);
  if (found == awaited_.end()) return then();
  found->second.push_back(std::move(then));
}

bool cache_follower::forget(const std::string& type) {
  if (awaited_.contains(type)) return false;
  followed_.erase(type);
  return true;
}

void cache_follower::came(const std::string& type) {
  auto waiting = awaited_.extract(type);
  if (waiting.empty()) return;
  for (auto& then : waiting.mapped())
    then();
}

} // namespace troupe::actors::apiserver
