#include "tools/chaos/live/state.hpp"
#include "policies/api/json.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/live/layout.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::chaos::live {

namespace json = api::json;

namespace {

constexpr std::size_t id_max = 16;

bool right_id(std::string_view id) {
  return !id.empty() && id.size() <= id_max && std::all_of(id.begin(), id.end(), text::is_lower_alnum);
}

json::array listed(const std::vector<std::string>& all) { return json::array(all.begin(), all.end()); }

/// False: something in the list is no text.
bool read_list(const json::object& from, std::string_view field, std::vector<std::string>& to) {
  auto* all = api::array_at(from, {field});
  if (!all) return !from.contains(field);
  for (auto& one : *all) {
    if (!one.is_string()) return false;
    to.emplace_back(one.get_string());
  }
  return true;
}

bool plain_path(std::string_view path) {
  return path.starts_with('/') && path.find("/../") == path.npos && !path.ends_with("/..");
}

} // namespace

std::string text_of(const run_state& s) {
  json::object out{{"id", s.id},
                   {"harness", {{"pid", s.harness.pid}, {"started", s.harness.started}}},
                   {"folder", s.folder},
                   {"namespaces", listed(s.namespaces)},
                   {"mounts", listed(s.mounts)},
                   {"faults", listed(s.faults)}};
  return json::serialize(out) + "\n";
}

error_or<run_state> read_state(std::string_view text) {
  auto document = api::parse_or_null(text);
  if (!document.is_object()) return failure("it is not a JSON object");
  auto& o = document.get_object();
  run_state out;
  out.id = api::string_at(o, {"id"});
  if (!right_id(out.id)) return failure(fmt::format("the ID {} is invalid", out.id));
  out.harness.pid = api::int_at(o, {"harness", "pid"});
  out.harness.started = static_cast<std::uint64_t>(api::int_at(o, {"harness", "started"}));
  out.folder = api::string_at(o, {"folder"});
  if (!plain_path(out.folder) || !out.folder.ends_with("/" + folder_name(out.id)))
    return failure(fmt::format("the directory {} does not belong to run {}", out.folder, out.id));
  if (!read_list(o, "namespaces", out.namespaces) || !read_list(o, "mounts", out.mounts) ||
      !read_list(o, "faults", out.faults))
    return failure("namespaces, mounts and faults must be lists of strings");
  for (auto& one : out.namespaces)
    if (!one.starts_with(namespace_prefix(out.id)) || one.find('/') != one.npos)
      return failure(fmt::format("the namespace {} does not belong to run {}", one, out.id));
  for (auto& one : out.mounts)
    if (!plain_path(one) || !one.starts_with(out.folder + "/"))
      return failure(fmt::format("the mount {} does not belong to run {}", one, out.id));
  return out;
}

std::uint64_t start_in_stat(std::string_view stat) {
  // The second field is the program's name in parentheses, and may itself have spaces and parentheses.
  auto at = stat.rfind(')');
  if (at == stat.npos) return 0;
  stat.remove_prefix(at);
  for (int field = 2; field < 22; ++field)
    text::take_until(stat, ' ');
  return text::leading_number<std::uint64_t>(stat);
}

} // namespace troupe::tools::chaos::live
