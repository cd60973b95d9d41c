#include "policies/apiserver/routing/health.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::routing {

namespace {

health_response check_one(std::string_view name, const server_health& state) {
  const auto all = health_checks("readyz", state);
  const auto found = std::ranges::find(all, name, &health_check::name);
  if (found == all.end()) return {404, "404 page not found\n"};
  if (found->passed) return {200, "ok"};
  return {500, fmt::format("internal server error: {}\n", found->cause.empty() ? "not ready" : found->cause)};
}

} // namespace

std::string_view health_endpoint_of(std::string_view path) {
  if (!path.starts_with('/')) return {};
  const auto* found = std::ranges::find(health_endpoints, path.substr(1, path.find('/', 1) - 1));
  return found == std::end(health_endpoints) ? std::string_view() : *found;
}

std::vector<health_check> health_checks(std::string_view endpoint, const server_health& state) {
  if (endpoint == "livez") return {{"ping"}, {"log"}};
  std::vector<health_check> out{{"ping"},
                                {"log"},
                                {"etcd", state.store_connected},
                                {"informer-sync", state.roles_loaded},
                                {"store", state.objects_loaded}};
  // Some clients use /healthz as a liveness probe.
  if (endpoint == "readyz") out.push_back({"host", state.impairment.empty(), state.impairment});
  return out;
}

health_response check_health(std::string_view path, const server_health& state, bool verbose,
                             std::span<const std::string> excluded) {
  const auto endpoint = health_endpoint_of(path);
  if (path.size() > endpoint.size() + 2) return check_one(path.substr(endpoint.size() + 2), state);
  health_response out;
  const auto checks = health_checks(endpoint, state);
  for (const auto& check : checks) {
    if (std::ranges::find(excluded, check.name) != excluded.end()) {
      out.text += fmt::format("[+]{} excluded: ok\n", check.name);
      continue;
    }
    out.ran.push_back(check);
    const std::string_view cause = check.cause.empty() ? "reason withheld" : check.cause;
    out.text +=
        check.passed ? fmt::format("[+]{} ok\n", check.name) : fmt::format("[-]{} failed: {}\n", check.name, cause);
    if (!check.passed) out.code = 500;
  }
  for (const auto& name : excluded)
    if (std::ranges::find(checks, std::string_view(name), &health_check::name) == checks.end())
      out.text += fmt::format("warn: some health checks cannot be excluded: no matches for \"{}\"\n", name);
  out.text += fmt::format("{} check {}\n", endpoint, out.code == 200 ? "passed" : "failed");
  if (out.code == 200 && !verbose) out.text = "ok";
  return out;
}

} // namespace troupe::policies::routing
