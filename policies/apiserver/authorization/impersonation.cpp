#include "policies/apiserver/authorization/impersonation.hpp"
#include <algorithm>
#include <optional>

namespace troupe::policies::authorization {

namespace {

constexpr std::string_view everybody = "system:authenticated", nobody = "system:unauthenticated";

struct account {
  std::string ns, name;
};

/// "system:serviceaccount:<namespace>:<name>".
std::optional<account> account_of(std::string_view user_name) {
  constexpr std::string_view prefix = "system:serviceaccount:";
  if (!user_name.starts_with(prefix)) return std::nullopt;
  auto rest = user_name.substr(prefix.size());
  auto colon = rest.find(':');
  if (colon == rest.npos || colon == 0 || colon + 1 == rest.size() || rest.find(':', colon + 1) != rest.npos)
    return std::nullopt;
  return account{std::string(rest.substr(0, colon)), std::string(rest.substr(colon + 1))};
}

} // namespace

api::result<std::vector<attributes>> permissions_for(const impersonation& wanted, const user& sender) {
  std::vector<attributes> out;
  if (wanted.empty()) return out;
  if (wanted.name.empty())
    return api::failure(api::bad_request("requested groups, a uid or extras without impersonating a user"));
  auto need = [&](std::string resource, std::string name) -> attributes& {
    return out.emplace_back(
      attributes{.who = sender, .verb = "impersonate", .resource = std::move(resource), .name = std::move(name)});
  };
  if (auto a = account_of(wanted.name))
    need("serviceaccounts", a->name).ns = a->ns;
  else
    need("users", wanted.name);
  for (auto& group : wanted.groups) need("groups", group);
  for (auto& [key, values] : wanted.extra)
    for (auto& value : values) {
      auto& one = need("userextras", value);
      one.api_group = "authentication.k8s.io";
      one.subresource = key;
    }
  if (!wanted.uid.empty()) need("uids", wanted.uid).api_group = "authentication.k8s.io";
  return out;
}

std::vector<std::string> groups_of(const impersonation& wanted) {
  auto out = wanted.groups;
  auto has = [&](std::string_view group) { return std::ranges::find(out, group) != out.end(); };
  if (auto a = account_of(wanted.name); a && out.empty())
    out = {"system:serviceaccounts", "system:serviceaccounts:" + a->ns};
  if (wanted.name == "system:anonymous") {
    if (!has(nobody)) out.emplace_back(nobody);
  } else if (!has(everybody) && !has(nobody)) {
    out.emplace_back(everybody);
  }
  return out;
}

} // namespace troupe::policies::authorization
