#include "policies/diagnostics/chaos/bystanders.hpp"
#include <fmt/format.h>

namespace troupe::policies::chaos {

namespace json = api::json;

namespace {

/// What its author wrote, with defaults.
json::object content(const json::object& stored) {
  json::object out(stored, json::storage_ptr());
  out.erase("status");
  if (auto* metadata = out["metadata"].if_object())
    for (auto* own : {"resourceVersion", "generation", "managedFields"})
      metadata->erase(own);
  return out;
}

} // namespace

std::string handwritten_record::changed(const std::string& key, const json::object* now) {
  auto found = all_.find(key);
  if (found == all_.end()) return {};
  if (!now)
    return found->second.empty() ? std::string()
                                 : fmt::format("{} was created by a user and was deleted unexpectedly", key);
  auto fresh = content(*now);
  if (found->second.empty())
    found->second = fresh;
  else if (found->second != fresh)
    return fmt::format("{} was created by a user and was changed unexpectedly from {} to {}", key,
                       json::serialize(found->second), json::serialize(fresh));
  return {};
}

std::string steady_record::changed(const std::string& key, const json::object* now) const {
  if (key.find("/" + std::string(prefix)) == std::string::npos) return {};
  if (!now) return fmt::format("{} was deleted unexpectedly", key);
  if (!api::string_at(*now, {"metadata", "deletionTimestamp"}).empty())
    return fmt::format("{} is being deleted unexpectedly", key);
  return {};
}

std::string steady_record::ended(std::uint64_t node, const std::string& name) const {
  if (name.find("/" + std::string(prefix)) == std::string::npos) return {};
  return fmt::format("a container of pod {} exited unexpectedly on node {}", name, node);
}

} // namespace troupe::policies::chaos
