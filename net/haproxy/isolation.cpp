#include "net/haproxy/isolation.hpp"

namespace troupe::net::haproxy {

routing_table part_of(const routing_table& table, const std::set<std::string>& owners) {
  routing_table out;
  for (const auto& [name, backend] : table.backends)
    if (backend.options && owners.contains(backend.options->owner)) out.backends.emplace(name, backend);
  for (const auto& route : table.routes)
    if (out.backends.contains(route.second)) out.routes.insert(route);
  return out;
}

std::set<std::string> rejected_owners(const routing_table& table,
                                      const std::function<bool(const routing_table&)>& accepts) {
  std::vector<std::set<std::string>> groups(1);
  for (const auto& [name, backend] : table.backends)
    if (backend.options) groups[0].insert(backend.options->owner);
  std::set<std::string> out;
  // If even an empty table is rejected, no Ingress is the cause.
  if (groups[0].empty() || !accepts({})) return out;
  while (!groups.empty()) {
    auto group = std::move(groups.back());
    groups.pop_back();
    if (accepts(part_of(table, group))) continue;
    if (group.size() == 1) {
      out.merge(group);
      continue;
    }
    const auto middle = std::next(group.begin(), std::ssize(group) / 2);
    groups.emplace_back(group.begin(), middle);
    groups.emplace_back(middle, group.end());
  }
  return out;
}

void disable_owner(routing_table& table, const std::string& owner) {
  using policies::http_routes::path_match;
  const auto part = part_of(table, {owner});
  for (const auto& [name, backend] : part.backends) {
    auto& closed = table.backends[name] = {};
    closed.treats.refusal = 503;
    if (backend.options && backend.options->restricted) closed.options.emplace().restricted = true;
  }
  for (const auto& [what, name] : part.routes) {
    if (what.how != path_match::regex) continue;
    table.routes.erase(what);
    // A comment pads the prefix to the old length, so that the route keeps its precedence.
    std::string prefix(what.path.find('|') < what.path.find('(') ? ""
                                                                 : policies::http_routes::literal_prefix(what.path));
    if (prefix.size() < what.path.size() && !prefix.empty() &&
        std::string_view("?*{").find(what.path[prefix.size()]) != std::string_view::npos)
      prefix.pop_back();
    prefix += "(?#" + std::string(what.path.size() - std::min(what.path.size(), prefix.size() + 4), '-') + ')';
    if (table.backends[name].options) table.routes[{what.host, prefix, path_match::regex}] = name;
  }
}

} // namespace troupe::net::haproxy
