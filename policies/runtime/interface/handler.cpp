#include "policies/runtime/interface/handler.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::oci {

error_or<custom_handlers> parse_custom_handlers(std::string_view list) {
  custom_handlers out;
  for (const auto part : text::split(list, ',')) {
    const auto item = text::trim(part, " ");
    if (item.empty()) continue;
    const auto equals = item.find('=');
    if (equals == item.npos) return failure(fmt::format("\"{}\" is not NAME=PATH", item));
    const auto name = item.substr(0, equals), path = item.substr(equals + 1);
    if (!validation::is_dns_label(name).empty())
      return failure(fmt::format("\"{}\" is not a lowercase DNS label, which a RuntimeClass requires", name));
    if (!path.starts_with('/') || path.ends_with('/') || path.ends_with('.'))
      return failure(fmt::format("\"{}\" is not the absolute path of a file", path));
    if (!out.emplace(name, path).second) return failure(fmt::format("the handler {} is listed twice", name));
  }
  return out;
}

std::string_view program_of_handler(std::string_view handler, const custom_handlers& custom) {
  if (const auto added = custom.find(handler); added != custom.end()) return added->second;
  if (handler.empty()) return runc_program;
  if (handler == "gvisor") return "runsc";
  // The NVIDIA Container Toolkit installs this wrapper of runc. Its absolute path makes it a custom runtime.
  if (handler == "nvidia") return "/usr/bin/nvidia-container-runtime";
  const auto* found = std::find(runtime_programs.begin(), runtime_programs.end(), handler);
  return found == runtime_programs.end() ? std::string_view{} : *found;
}

} // namespace troupe::policies::oci
