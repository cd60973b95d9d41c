#include "policies/apiserver/managed_fields/manager_name.hpp"
#include "policies/text/encoding.hpp"

namespace troupe::policies::managed_fields {

std::string stored_manager(std::string_view name) {
  constexpr std::size_t bytes_max = 128;
  return std::string(text::first_bytes(text::valid_utf8(name), bytes_max));
}

std::string manager_of_agent(std::string_view user_agent) {
  std::string out;
  for (char c : user_agent.substr(0, user_agent.find('/')))
    if (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f) out += c;
  return out.empty() ? "unknown" : stored_manager(out);
}

std::string manager_of_component(std::string_view user) {
  constexpr std::string_view system = "system:", node = "system:node:";
  if (user.starts_with(node)) return "kubelet";
  if (user == "system:admin") return "kube-apiserver";
  return user.starts_with(system) ? std::string(user.substr(system.size())) : manager_of_agent(user);
}

} // namespace troupe::policies::managed_fields
