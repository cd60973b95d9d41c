#include "policies/apiserver/interface/kubelet_request.hpp"
#include <fmt/format.h>

namespace troupe::policies::authorization {

namespace {

bool is_below(std::string_view path, std::string_view top) {
  return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

struct kubelet_place {
  std::string_view path, subresource;
  bool proxy_will_do; ///< newer subresources are parts of the old, wide one
};

constexpr kubelet_place places[] = {{"/stats", "stats", false},    {"/metrics", "metrics", false},
                                    {"/logs", "log", false},       {"/checkpoint", "checkpoint", false},
                                    {"/pods", "pods", true},       {"/runningpods", "pods", true},
                                    {"/healthz", "healthz", true}, {"/configz", "configz", true}};

} // namespace

kubelet_request kubelet_request_of(std::string_view method, std::string_view path) {
  kubelet_request out{method == "POST"     ? "create"
                      : method == "PUT"    ? "update"
                      : method == "PATCH"  ? "patch"
                      : method == "DELETE" ? "delete"
                                           : "get",
                      {}};
  for (auto& p : places)
    if (is_below(path, p.path)) {
      out.subresources.emplace_back(p.subresource);
      if (!p.proxy_will_do) return out;
    }
  out.subresources.emplace_back("proxy");
  return out;
}

std::string kubelet_refusal(std::string_view user, const kubelet_request& asked) {
  return fmt::format("Forbidden (user={}, verb={}, resource=nodes, subresource(s)=[{}])", user, asked.verb,
                     fmt::join(asked.subresources, " "));
}

} // namespace troupe::policies::authorization
