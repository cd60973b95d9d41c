#include "actors/runtime/interface/host_logs.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "net/owned/directory.hpp"
#include "policies/text/strings.hpp"
#include <climits>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {

namespace fs = std::filesystem;

namespace {

/// The directory on the host that a pod's entry in the data directory links to; empty if it is not such a link.
fs::path host_log_directory(const fs::path& entry) {
  std::error_code ignored;
  auto target = fs::read_symlink(entry, ignored);
  const bool valid =
      target.is_absolute() && target.filename() == entry.filename() && target.parent_path().filename() == "pods";
  return valid ? target : fs::path();
}

} // namespace

host_logs::host_logs(const std::string& data_dir, std::string host)
    : own_(data_dir + "/logs/pods"), host_(std::move(host)) {}

void host_logs::move_to_host(const std::string& pod) const {
  const auto entry = own_ + "/" + pod;
  if (auto known = host_log_directory(entry); !known.empty()) {
    // A reboot empties /var/log on hosts that keep it in memory.
    if (files::make_directories(known.parent_path())) (void)files::make_directories(known, log_mode);
    return;
  }
  const auto target = host_ + "/pods/" + pod;
  if (!files::make_directories(host_ + "/pods") || files::exists(target) || !files::make_directories(own_, log_mode))
    return;
  // A directory with content belongs to a pod whose running containers already write there.
  if (::rmdir(entry.c_str()) != 0 && errno != ENOENT) return;
  // The link comes first, so that a crash cannot leave a directory without an owner.
  if (::symlink(target.c_str(), entry.c_str()) != 0) return;
  if (auto done = files::make_directories(target, log_mode); !done) {
    spdlog::warn("runtime: log collectors cannot see the logs of {}: {}", pod, done.error());
    ::unlink(entry.c_str());
  }
}

error_or<> host_logs::prepare_pod(const std::string& directory) const {
  if (const fs::path pod = directory; pod.parent_path() == own_) move_to_host(pod.filename());
  return files::make_directories(directory, log_mode);
}

error_or<> host_logs::prepare(const std::string& log_path) const {
  const auto container = fs::path(log_path).parent_path();
  if (container.empty()) return {};
  if (container.parent_path().parent_path() == own_) move_to_host(container.parent_path().filename());
  return files::make_directories(container, log_mode);
}

std::string host_logs::link_path(const policies::oci::container_config& container, const std::string& id) const {
  auto pod = container.labels.find("io.kubernetes.pod.name"), ns = container.labels.find("io.kubernetes.pod.namespace");
  if (pod == container.labels.end() || ns == container.labels.end()) return {};
  constexpr std::string_view suffix = ".log";
  auto name = fmt::format("{}_{}_{}-{}", pod->second, ns->second, container.name, id);
  return fmt::format("{}/containers/{}{}", host_, name.substr(0, NAME_MAX - suffix.size()), suffix);
}

void host_logs::link(const policies::oci::container_config& container, const std::string& id) const {
  const fs::path log = container.log_path;
  const auto pod = host_log_directory(log.parent_path().parent_path());
  const auto path = link_path(container, id);
  if (pod.empty() || path.empty() || !files::make_directories(host_ + "/containers")) return;
  if (::symlink((pod / log.parent_path().filename() / log.filename()).c_str(), path.c_str()) != 0)
    spdlog::warn("runtime: {}", files::errno_failure("create log link " + path).value());
}

void host_logs::unlink(const policies::oci::container_config& container, const std::string& id) const {
  const fs::path log = container.log_path;
  const auto pod = host_log_directory(log.parent_path().parent_path());
  const auto path = link_path(container, id);
  // A long name is cut before the ID, so the name alone does not prove that the link is this container's.
  std::error_code ignored;
  if (!pod.empty() && fs::read_symlink(path, ignored) == pod / log.parent_path().filename() / log.filename())
    ::unlink(path.c_str());
}

std::vector<std::string> host_logs::remove_all() const {
  std::vector<std::string> errors;
  for (auto& pod : files::names(own_))
    if (auto done = remove_pod_logs(own_, pod); !done) errors.push_back(done.error().message());
  return errors;
}

namespace {

error_or<> remove_log_path(const std::string& logs_dir, std::string_view path) {
  const auto name = path.substr(0, path.find('/'));
  const auto pod = host_log_directory(fs::path(logs_dir) / name);
  if (!pod.empty()) {
    auto done = net::owned::directory(pod.parent_path()).remove(path);
    if (!done || path != name) return done;
    const auto links = pod.parent_path().parent_path() / "containers";
    std::error_code ignored;
    for (auto& link : files::names(links))
      if (fs::read_symlink(links / link, ignored).parent_path().parent_path() == pod) ::unlink((links / link).c_str());
  }
  return net::owned::directory(logs_dir).remove(path);
}

} // namespace

error_or<> remove_pod_logs(const std::string& logs_dir, std::string_view path) {
  if (const fs::path log(path); log.has_parent_path() && log.extension() == ".log") {
    const auto name = log.filename().string();
    const auto attempt = text::leading_number<std::uint64_t>(name);
    for (const auto& file : files::names(logs_dir / log.parent_path())) {
      const bool is_earlier = file[0] >= '0' && file[0] <= '9' && text::leading_number<std::uint64_t>(file) < attempt;
      if (!is_earlier && !file.starts_with(name + ".")) continue;
      if (auto done = remove_log_path(logs_dir, (log.parent_path() / file).string()); !done) return done;
    }
  }
  return remove_log_path(logs_dir, path);
}

} // namespace troupe::actors::runtime
