#include "policies/diagnostics/inspector/actor_names.hpp"
#include "policies/text/strings.hpp"
#include <utility>

namespace troupe::policies::inspection {

namespace {

constexpr std::pair<std::string_view, std::string_view> renamed[] = {
    {"mirror", "informer"},        {"roster", "membership"},     {"greeter", "readiness"},
    {"gate_api", "api_proxy"},     {"gate_door", "cache_proxy"}, {"gate_front", "filtered_cache"},
    {"etcd_front", "etcd_worker"}, {"etcd_keeper", "etcd_pool"},
};

} // namespace

std::string current_name(std::string_view given) {
  const auto kind = given.substr(0, given.find('/'));
  for (auto& [former, current] : renamed)
    if (kind == former) return std::string(current).append(given.substr(kind.size()));
  return text::replace_all(given, "mirror::", "informer::");
}

std::string former_name(std::string_view current) {
  const auto kind = current.substr(0, current.find('/'));
  for (auto& [former, today] : renamed)
    if (kind == today) return std::string(former).append(current.substr(kind.size()));
  return {};
}

} // namespace troupe::policies::inspection
