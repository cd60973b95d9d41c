#include "policies/runtime/identity.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <optional>

namespace troupe::policies::oci {

namespace {

struct account {
  std::string_view name;
  std::uint32_t uid = 0, gid = 0;
};

/// passwd(5): name:password:uid:gid:…
std::optional<account> find_account(std::string_view passwd, std::string_view name, std::optional<std::uint32_t> uid) {
  for (auto line : text::split(passwd, '\n')) {
    auto parts = text::split(line, ':');
    if (parts.size() < 4) continue;
    auto u = text::parse_integer<std::uint32_t>(parts[2]), g = text::parse_integer<std::uint32_t>(parts[3]);
    if (!u || !g) continue;
    if (parts[0] == name || (uid && *u == *uid)) return account{parts[0], *u, *g};
  }
  return std::nullopt;
}

/// group(5): name:password:gid:member,member
std::optional<std::uint32_t> find_group(std::string_view groups, std::string_view name) {
  for (auto line : text::split(groups, '\n')) {
    auto parts = text::split(line, ':');
    if (parts.size() >= 3 && parts[0] == name)
      if (auto g = text::parse_integer<std::uint32_t>(parts[2])) return g;
  }
  return std::nullopt;
}

std::vector<std::uint32_t> groups_of(std::string_view groups, std::string_view user) {
  std::vector<std::uint32_t> out;
  if (user.empty()) return out;
  for (auto line : text::split(groups, '\n')) {
    auto parts = text::split(line, ':');
    if (parts.size() < 4) continue;
    auto members = text::split(parts[3], ',');
    auto g = text::parse_integer<std::uint32_t>(parts[2]);
    if (g && std::find(members.begin(), members.end(), user) != members.end()) out.push_back(*g);
  }
  return out;
}

} // namespace

error_or<identity> resolve_identity(std::string_view image_user, const security& secure, std::string_view passwd,
                                    std::string_view group) {
  identity out;
  std::string_view user_text = image_user, group_text;
  if (auto colon = image_user.find(':'); colon != std::string_view::npos) {
    user_text = image_user.substr(0, colon);
    group_text = image_user.substr(colon + 1);
  }
  std::optional<account> found;
  if (secure.run_as_user >= 0) {
    out.uid = static_cast<std::uint32_t>(secure.run_as_user);
    found = find_account(passwd, {}, out.uid);
    group_text = {};
  } else if (auto uid = user_text.empty() ? 0 : text::parse_integer<std::uint32_t>(user_text)) {
    out.uid = *uid;
    found = find_account(passwd, {}, out.uid);
  } else {
    found = find_account(passwd, user_text, std::nullopt);
    if (!found)
      return failure("unable to find user " + std::string(user_text) + ": no matching entries in passwd file");
    out.uid = found->uid;
  }
  if (secure.run_as_group >= 0) {
    out.gid = static_cast<std::uint32_t>(secure.run_as_group);
  } else if (!group_text.empty()) {
    auto gid = text::parse_integer<std::uint32_t>(group_text);
    if (!gid) gid = find_group(group, group_text);
    if (!gid)
      return failure("unable to find group " + std::string(group_text) + ": no matching entries in group file");
    out.gid = *gid;
  } else if (found) {
    out.gid = found->gid;
  }
  if (found && !secure.only_these_groups) out.groups = groups_of(group, found->name);
  for (auto g : secure.supplemental_groups) out.groups.push_back(static_cast<std::uint32_t>(g));
  // A setgid program replaces the primary group. Without this entry it would escape rules that deny that group access.
  out.groups.push_back(out.gid);
  std::sort(out.groups.begin(), out.groups.end());
  out.groups.erase(std::unique(out.groups.begin(), out.groups.end()), out.groups.end());
  // runc looks a GID up as a name first, by which an image could choose other groups.
  if (secure.only_these_groups)
    for (const auto line : text::split(group, '\n')) {
      const auto parts = text::split(text::trim(line), ':');
      const auto named = text::parse_integer<std::uint32_t>(parts.empty() ? "" : parts[0]);
      if (named && std::ranges::binary_search(out.groups, *named) && (parts.size() < 3 || parts[2] != parts[0]))
        return failure("the group named " + std::string(parts[0]) + " in /etc/group has another GID");
    }
  return out;
}

} // namespace troupe::policies::oci
