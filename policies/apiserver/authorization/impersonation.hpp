#pragma once
#include "policies/apiserver/authorization/attributes.hpp"
#include <map>
#include <string>
#include <vector>

namespace troupe::policies::authorization {

/// What the Impersonate-* headers of a request say.
struct impersonation {
  std::string name, uid;
  std::vector<std::string> groups;
  std::map<std::string, std::vector<std::string>> extra;

  [[nodiscard]] bool empty() const noexcept { return name.empty() && uid.empty() && groups.empty() && extra.empty(); }
};

/// Each permission that `sender` needs to act as that one: the verb "impersonate" on "users" or, for a service account,
/// on "serviceaccounts" in its namespace, on "groups", "uids" and "userextras/<key>". 400 if no user is named.
[[nodiscard]] api::result<std::vector<attributes>> permissions_for(const impersonation& wanted, const user& sender);

/// The groups that the other one has: service accounts bring theirs along when none are named, and everybody is either
/// "system:authenticated" or "system:unauthenticated".
[[nodiscard]] std::vector<std::string> groups_of(const impersonation& wanted);

} // namespace troupe::policies::authorization
