#include "policies/framework/controller/unconfirmed_pods.hpp"
#include "policies/api/generated_name.hpp"

namespace troupe::policies::controllers {

void unconfirmed_pods::assign_names(const api::object_key& owner, plan& next, const api::object_table& pods) {
  const auto exists = [&](const std::string& name) { return bool(pods.find({owner.ns, name})); };
  auto& unconfirmed = prefix_by_name_[owner];
  std::erase_if(unconfirmed, [&](const auto& each) { return exists(each.first); });
  std::multimap<std::string, std::string> reusable;
  for (const auto& [name, prefix] : unconfirmed)
    reusable.emplace(prefix, name);

  for (auto& steps : next.batches) {
    for (auto& write : steps) {
      if (write.what != action::create || write.type.resource != "pods" || !write.key.name.empty()) continue;
      const std::string prefix(api::string_at(write.body, {"metadata", "generateName"}));
      if (const auto reused = reusable.extract(prefix)) write.key.name = reused.mapped();
      while (write.key.name.empty())
        if (auto name = api::generate_name(prefix, random_); !exists(name) && unconfirmed.emplace(name, prefix).second)
          write.key.name = std::move(name);
      api::set_at(write.body, {"metadata", "name"}, json::string(write.key.name));
    }
  }
  if (unconfirmed.empty()) forget(owner);
}

void unconfirmed_pods::confirm(const api::object_key& owner, const std::string& name) {
  if (const auto known = prefix_by_name_.find(owner); known != prefix_by_name_.end()) known->second.erase(name);
}

} // namespace troupe::policies::controllers
