#include "policies/api/cli/proxy_route.hpp"
#include "policies/api/cli/failure.hpp"
#include <algorithm>

namespace troupe::policies::kubectl {

namespace {

std::vector<cel::pattern> flag_patterns(const arguments& flags, std::string_view name, std::string_view defaults) {
  std::vector<cel::pattern> out;
  for (const auto& source : flags.given(name) ? flags.all(name) : split(defaults, ',')) {
    auto compiled = cel::pattern::compile(source);
    if (!compiled) fail("--{}: {}", name, compiled.error().message());
    out.push_back(std::move(*compiled));
  }
  return out;
}

bool any_pattern_matches(const std::vector<cel::pattern>& patterns, std::string_view text) {
  return std::ranges::any_of(patterns, [&](const cel::pattern& each) { return each.matches(text); });
}

std::string between_slashes(const std::string& prefix) {
  const auto out = prefix.starts_with('/') ? prefix : "/" + prefix;
  return out.ends_with('/') ? out : out + "/";
}

} // namespace

proxy_router::proxy_router(const arguments& flags)
    : api_prefix_(between_slashes(flags.text("api-prefix"))),
      file_prefix_(flags.text("www").empty() ? "" : between_slashes(flags.text("www-prefix", "static"))),
      filters_(!flags.on("disable-filter")),
      accept_hosts_(flag_patterns(flags, "accept-hosts", R"(^localhost$,^127\.0\.0\.1$,^\[::1\]$)")),
      accept_paths_(flag_patterns(flags, "accept-paths", "^.*")),
      reject_paths_(flag_patterns(flags, "reject-paths", "^/api/.*/pods/.*/exec,^/api/.*/pods/.*/attach")),
      reject_methods_(flag_patterns(flags, "reject-methods", "")) {}

proxy_route proxy_router::route(std::string_view method, std::string_view host, const std::string& path,
                                const std::string& decoded) const {
  using enum proxy_route::target;
  // Such a path could leave the static directory, or reach a rejected path after the server has normalized it.
  if (has(decoded + "/", "/../") || has(decoded + "/", "/./")) return {forbidden};
  if (!host.ends_with(']')) host = host.substr(0, host.rfind(':'));
  if (filters_ && !any_pattern_matches(accept_hosts_, host)) return {forbidden};
  const bool for_api = path.starts_with(api_prefix_);
  if (!file_prefix_.empty() && path.starts_with(file_prefix_) && (!for_api || file_prefix_.size() > api_prefix_.size()))
    return {file, path.substr(file_prefix_.size() - 1)};
  if (!for_api) return {not_found};
  // A prefix such as /api/ only limits the paths that are served.
  const auto removed = api_prefix_.starts_with("/api") ? 0 : api_prefix_.size() - 1;
  const auto target = decoded.substr(std::min(removed, decoded.size()));
  if (filters_ && (has(target, "//") || any_pattern_matches(reject_paths_, target) ||
                   any_pattern_matches(reject_methods_, method) || !any_pattern_matches(accept_paths_, target)))
    return {forbidden};
  return {api, path.substr(removed)};
}

} // namespace troupe::policies::kubectl
