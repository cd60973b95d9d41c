#include "policies/cluster/notice_roles.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

/// By `notice_kind`
constexpr std::array<std::string_view, static_cast<std::size_t>(health::last_notice_kind) + 1> notice_role_names{
    "reporting", "stopping",  "impaired",    "no-quorum",  "restarting", "impaired-worker",
    "linked",    "cut-from-", "partitioned", "responsive", "disk-low",   "disk-critical"};

} // namespace

std::string notice_role(const health::fitness_notice& notice) {
  const auto name = notice_role_names.at(static_cast<std::size_t>(notice.kind));
  const auto peer = notice.kind == health::notice_kind::cut ? std::to_string(notice.peer) : std::string();
  return fmt::format("{}{}/{}{}", notice_role_prefix, notice.node, name, peer);
}

std::optional<health::fitness_notice> parse_notice_role(std::string_view role) {
  const auto slash = role.rfind('/');
  if (!role.starts_with(notice_role_prefix) || slash < notice_role_prefix.size()) return std::nullopt;
  const auto number = [](std::string_view digits) { return text::parse_integer<std::uint64_t>(digits).value_or(0); };
  const auto name = role.substr(slash + 1);
  health::fitness_notice out{.node = number(role.substr(0, slash).substr(notice_role_prefix.size()))};
  const auto cut = notice_role_names.at(static_cast<std::size_t>(health::notice_kind::cut));
  if (name.starts_with(cut)) out.peer = number(name.substr(cut.size()));
  const auto* found = std::ranges::find(notice_role_names, name.starts_with(cut) ? cut : name);
  if (found == notice_role_names.end()) return std::nullopt;
  out.kind = static_cast<health::notice_kind>(found - notice_role_names.begin());
  return notice_role(out) == role ? std::optional(out) : std::nullopt;
}

std::string notice_messages_role(std::uint64_t node) { return fmt::format("{}{}/messages", notice_role_prefix, node); }

} // namespace troupe::policies::cluster
