#include "policies/diagnostics/inspector/actor_names.hpp"
#include <utility>

namespace troupe::policies::inspection {

namespace {

constexpr std::pair<std::string_view, std::string_view> renamed[] = {
    {"mirror", "informer"},        {"roster", "membership"},     {"greeter", "readiness"},
    {"gate_api", "api_proxy"},     {"gate_door", "cache_proxy"}, {"gate_front", "filtered_cache"},
    {"etcd_front", "etcd_worker"}, {"etcd_keeper", "etcd_pool"},
};

/// `from` and `to` say which half of the table the text is in.
std::string exchange(std::string_view text, std::string_view std::pair<std::string_view, std::string_view>::* from,
                     std::string_view std::pair<std::string_view, std::string_view>::* to) {
  auto end = text.find('/');
  for (auto& names : renamed)
    if (text.substr(0, end) == names.*from)
      return std::string(names.*to) + std::string(end == text.npos ? std::string_view() : text.substr(end));
  return {};
}

} // namespace

std::string current_name(std::string_view given) {
  using pair = std::pair<std::string_view, std::string_view>;
  if (auto found = exchange(given, &pair::first, &pair::second); !found.empty()) return found;
  std::string out(given);
  constexpr std::string_view old = "mirror::";
  for (auto at = out.find(old); at != out.npos; at = out.find(old, at))
    out.replace(at, old.size(), "informer::");
  return out;
}

std::string former_name(std::string_view current) {
  using pair = std::pair<std::string_view, std::string_view>;
  return exchange(current, &pair::second, &pair::first);
}

} // namespace troupe::policies::inspection
