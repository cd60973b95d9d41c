#include "actors/runtime/interface/living.hpp"
#include "net/owned/process.hpp"
#include "policies/runtime/interface/cgroup.hpp"
#include <algorithm>
#include <charconv>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace troupe::actors::runtime {

namespace {

constexpr std::string_view root = "/kubepods-", slice_root = "/kubepods_", pod = "/pod";

std::string content(const std::filesystem::path& file) {
  std::ifstream in(file);
  std::stringstream text;
  text << in.rdbuf();
  return text.str();
}

/// Parses "<instance>.slice/.../<parents>-pod<uid>.slice/<prefix>-<container>.scope".
std::optional<living_container> container_in_slice(std::string_view path) {
  constexpr std::string_view pod_prefix = "-pod", slice = ".slice/";
  const auto pod_at = path.find(pod_prefix), pod_end = path.find(slice, pod_at), id_end = path.find(".scope", pod_end);
  if (id_end == std::string_view::npos) return std::nullopt;
  const auto uid_at = pod_at + pod_prefix.size(), id_at = path.rfind('-', id_end) + 1;
  living_container out;
  out.instance = path.substr(0, path.find(slice));
  out.pod_uid = path.substr(uid_at, pod_end - uid_at);
  std::ranges::replace(out.pod_uid, '_', '-');
  out.id = path.substr(id_at, id_end - id_at);
  return out;
}

} // namespace

std::optional<living_container> container_of(std::string_view cgroup) {
  if (const auto at = cgroup.find(slice_root); at != std::string_view::npos) {
    const auto path = cgroup.substr(at + slice_root.size());
    return container_in_slice(path.substr(0, path.find('\n')));
  }
  // "/kubepods-<instance>/<class>/pod<uid>/<container>", in one line for each hierarchy; all say the same.
  auto at = cgroup.find(root);
  if (at == cgroup.npos) return std::nullopt;
  auto path = cgroup.substr(at + root.size());
  path = path.substr(0, path.find('\n'));
  living_container out;
  out.instance = path.substr(0, path.find('/'));
  auto of_pod = path.find(pod);
  if (of_pod == path.npos) return std::nullopt;
  path.remove_prefix(of_pod + pod.size());
  auto end = path.find('/');
  if (end == path.npos) return std::nullopt;
  out.pod_uid = path.substr(0, end);
  path.remove_prefix(end + 1);
  out.id = path.substr(0, path.find('/'));
  if (policies::oci::is_pause_group(out.id)) return std::nullopt;
  return out;
}

bool is_first(std::string_view status) {
  constexpr std::string_view field = "\nNSpid:";
  auto at = status.find(field);
  if (at == status.npos) return false;
  auto line = status.substr(at + field.size());
  line = line.substr(0, line.find('\n'));
  auto last = line.find_last_of(" \t");
  return last != line.npos && line.substr(last + 1) == "1";
}

std::vector<living_container> living_containers() {
  std::vector<living_container> out;
  std::error_code error;
  for (auto& entry : std::filesystem::directory_iterator("/proc", error)) {
    auto name = entry.path().filename().string();
    std::int64_t pid = 0;
    auto [end, wrong] = std::from_chars(name.data(), name.data() + name.size(), pid);
    if (wrong != std::errc{} || end != name.data() + name.size()) continue;
    auto found = container_of(content(entry.path() / "cgroup"));
    // A process that has ended and waits to be buried has no name for its memory any more.
    if (!found || !is_first(content(entry.path() / "status")) || content(entry.path() / "cmdline").empty()) continue;
    found->first_pid = pid;
    out.push_back(std::move(*found));
  }
  std::sort(out.begin(), out.end(), [](auto& a, auto& b) { return a.id < b.id; });
  return out;
}

bool kill_first_process(const living_container& c) {
  const auto process = net::owned::process::verified(c.first_pid, [&] {
    auto now = container_of(content("/proc/" + std::to_string(c.first_pid) + "/cgroup"));
    return now && now->instance == c.instance && now->id == c.id;
  });
  return process && process->signal(SIGKILL);
}

} // namespace troupe::actors::runtime
