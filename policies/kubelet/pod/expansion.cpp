#include "policies/kubelet/pod/expansion.hpp"
#include <unordered_map>

namespace troupe::policies::node {

variable_lookup lookup_in(const std::vector<std::pair<std::string, std::string>>& variables) {
  return [index = std::unordered_map<std::string_view, std::string_view>(variables.begin(), variables.end())](
             std::string_view name) {
    const auto found = index.find(name);
    return found == index.end() ? std::nullopt : std::optional(found->second);
  };
}

std::size_t expansion_limit(corev1::pod pod) {
  constexpr std::size_t container_bytes_max = 6 << 20, pod_bytes_max = 64 << 20;
  const auto spec = pod.spec();
  const auto containers = spec.init_containers().size() + spec.containers().size() + spec.ephemeral_containers().size();
  return std::min(container_bytes_max, pod_bytes_max / std::max<std::size_t>(containers, 1));
}

std::optional<std::string> expand(std::string_view text, const variable_lookup& lookup, std::size_t bytes_max) {
  std::string out;
  const auto last_close = text.rfind(')');
  for (std::size_t i = 0; i < text.size() && out.size() <= bytes_max; ++i) {
    if (text[i] != '$' || i + 1 == text.size()) {
      out += text[i];
      continue;
    }
    char next = text[++i];
    if (next == '$') {
      out += '$';
    } else if (next != '(') {
      out += '$';
      out += next;
    } else if (last_close != std::string_view::npos && last_close > i) {
      const auto end = text.find(')', i);
      auto name = text.substr(i + 1, end - i - 1);
      if (auto value = lookup(name))
        out += *value;
      else
        out.append("$(").append(name).append(")");
      i = end;
    } else {
      out += "$(";
    }
  }
  if (out.size() > bytes_max) return std::nullopt;
  return out;
}

} // namespace troupe::policies::node
