#include "policies/apiserver/managed_fields/manager_name.hpp"

namespace troupe::policies::managed_fields {

std::string manager_of_agent(std::string_view user_agent) {
  constexpr std::size_t bytes_max = 128;
  std::string out;
  for (char c : user_agent.substr(0, user_agent.find('/')))
    if (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) out += c;
  if (out.size() > bytes_max) {
    auto end = bytes_max;
    while (end > 0 && (static_cast<unsigned char>(out[end]) & 0xc0) == 0x80) // Not inside of a character.
      --end;
    out.resize(end);
  }
  return out.empty() ? "unknown" : out;
}

std::string manager_of_component(std::string_view user) {
  constexpr std::string_view system = "system:", node = "system:node:";
  if (user.starts_with(node)) return "kubelet";
  if (user == "system:admin") return "kube-apiserver";
  return user.starts_with(system) ? std::string(user.substr(system.size())) : manager_of_agent(user);
}

} // namespace troupe::policies::managed_fields
