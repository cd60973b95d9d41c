#include "net/haproxy/servers.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::haproxy {

namespace {

std::string_view take_until(std::string_view& text, char end) {
  auto out = text.substr(0, text.find(end));
  text.remove_prefix(std::min(out.size() + 1, text.size()));
  return out;
}

} // namespace

std::optional<server_commands> commands_for_servers(const routing_table& table, std::string_view state) {
  if (take_until(state, '\n') != "1") return std::nullopt; // The version of the format.
  std::map<std::string, bool> enabled;                     // by "<backend>/<server>"
  while (!state.empty()) {
    auto line = take_until(state, '\n');
    if (line.empty() || line.starts_with('#')) continue;
    std::string_view columns[7];
    for (auto& column : columns)
      column = take_until(line, ' ');
    enabled[fmt::format("{}/{}", columns[1], columns[3])] = columns[6] == "0";
  }
  server_commands out;
  for (auto& [name, backend] : table.backends) {
    auto prefix = backend_name(name) + '/';
    for (auto& endpoint : backend.endpoints) {
      auto server = prefix + server_name(endpoint);
      auto known = enabled.extract(server);
      if (!known) out.needed.push_back("add server " + prefix + server_line(endpoint, backend.http2));
      if (!known || !known.mapped()) out.needed.push_back("enable server " + server);
    }
  }
  for (auto& [server, in_use] : enabled) {
    if (in_use) out.needed.push_back("disable server " + server);
    out.clean_up.push_back("del server " + server);
  }
  return out;
}

} // namespace troupe::net::haproxy
