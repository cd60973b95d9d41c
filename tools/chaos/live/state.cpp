#include "tools/chaos/live/state.hpp"
#include "policies/api/json.hpp"
#include "policies/text/strings.hpp"
#include "tools/chaos/live/keeper.hpp"
#include "tools/chaos/live/layout.hpp"
#include "tools/options/output.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sstream>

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

namespace files = std::filesystem;

namespace {

const char* condition(const known_run& r) { return r.goes_on ? "running" : "dead"; }

/// Of the namespaces of a run one is the bridge's.
std::size_t hosts_in(const run_state& s) { return s.namespaces.empty() ? 0 : s.namespaces.size() - 1; }

} // namespace

std::string table_of(const std::vector<known_run>& all) {
  if (all.empty()) return "no live runs found on this machine\n";
  constexpr const char* row = "{:<16}  {:<7}  {:>8}  {:>5}  {}\n";
  auto out = fmt::format(fmt::runtime(row), "RUN", "STATE", "HARNESS", "HOSTS", "FAULTS UNDER WAY");
  for (auto& r : all) {
    auto& s = r.state;
    out += fmt::format(fmt::runtime(row), s.id, condition(r), s.harness.pid, hosts_in(s),
                       s.faults.empty() ? "none" : s.faults.front());
    for (std::size_t n = 1; n < s.faults.size(); ++n)
      out += fmt::format(fmt::runtime(row), "", "", "", "", s.faults[n]);
  }
  return out;
}

json::object document_of(const std::vector<known_run>& all) {
  json::array runs;
  for (auto& r : all)
    runs.push_back({{"run", r.state.id},
                    {"goesOn", r.goes_on},
                    {"harness", r.state.harness.pid},
                    {"hosts", hosts_in(r.state)},
                    {"folder", r.state.folder},
                    {"faults", json::array(r.state.faults.begin(), r.state.faults.end())}});
  return {{"runs", std::move(runs)}};
}

int show_status(const std::string& format, json::object document) {
  std::error_code error;
  std::vector<known_run> all;
  int status = 0;
  for (auto& entry : files::directory_iterator(state_folder, error)) {
    if (entry.path().extension() != ".json") continue;
    std::ifstream in(entry.path());
    // A run that ends now takes its state away.
    if (!in) continue;
    std::stringstream text;
    text << in.rdbuf();
    auto state = read_state(text.str());
    if (!state) {
      fmt::print(stderr, "Error: {}: {}\n", entry.path().string(), state.error());
      status = 1;
      continue;
    }
    auto goes_on = runs(state->harness);
    all.push_back({std::move(*state), goes_on});
  }
  std::sort(all.begin(), all.end(), [](auto& a, auto& b) { return a.state.id < b.state.id; });
  document["runs"] = document_of(all).at("runs");
  if (is_document(format)) fmt::print("{}", document_text(document, format));
  else if (!all.empty() || !document.contains("nodes")) fmt::print("{}", table_of(all));
  return status;
}

} // namespace troupe::tools::chaos::live
