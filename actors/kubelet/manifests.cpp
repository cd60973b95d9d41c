#include "actors/kubelet/manifests.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/periodic_call.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/framework/health/problems/static_pod_invalid.hpp"
#include "policies/framework/health/problems/static_pods_unreadable.hpp"
#include "policies/kubelet/pod/static_pod.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <utility>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;

namespace {

/// The files there, each with what changes when it does. Names that begin with a dot are those of editors.
/// Throws if a file may exist but cannot be examined.
std::map<std::string, std::string> files_at(const std::string& path) {
  std::map<std::string, std::string> out;
  auto add = [&](const fs::path& file) {
    struct stat s{};
    if (::stat(file.c_str(), &s) != 0 && errno != ENOENT && errno != ENOTDIR)
      throw std::system_error(errno, std::generic_category(), file.string());
    if (!S_ISREG(s.st_mode)) return;
    out[file.string()] = fmt::format("{}.{}.{}.{}", s.st_ino, s.st_size, s.st_mtim.tv_sec, s.st_mtim.tv_nsec);
  };
  std::error_code ignored;
  if (!fs::is_directory(path, ignored)) {
    add(path);
    return out;
  }
  for (auto& entry : fs::directory_iterator(path))
    if (!entry.path().filename().string().starts_with('.')) add(entry.path());
  return out;
}

error_or<api::object_ptr> read_manifest(const std::string& file, const std::string& node) {
  auto document = policies::documents::document::read(text_of_file(file));
  if (!document) return tl::unexpected(document.error().text(file));
  auto pod = policies::static_pods::read(document->value(), file, node);
  if (!pod) return tl::unexpected(file + ": " + pod.error().message());
  return pod;
}

api::json::object describe_manifests(const manifests_state& s) {
  return {{"path", s.config.path},
          {"files", listed(s.files, [](auto& each) {
             return api::json::object{{"file", each.first},
                                      {"pod", each.second.pod ? each.second.pod->key().text() : std::string()}};
           })}};
}

} // namespace

bool manifests_state::look() {
  std::map<std::string, std::string> there;
  try {
    there = files_at(config.path);
  } catch (const std::system_error& error) {
    health::reporter(*self).set(health::static_pods_unreadable, config.path, error.what());
    return false; // The pods keep running.
  }
  health::reporter(*self).set(health::static_pods_unreadable, config.path, "");
  const auto is_removed = [&](const auto& each) { return !there.contains(each.first); };
  for (const auto& each : files)
    if (is_removed(each)) health::reporter(*self).set(health::static_pod_invalid, each.first, "");
  bool changed = std::erase_if(files, is_removed) != 0;
  for (auto& [file, identity] : there) {
    auto& known = files[file];
    if (known.identity == identity) continue;
    auto pod = read_manifest(file, config.node);
    health::reporter(*self).set(health::static_pod_invalid, file, pod ? "" : pod.error().message());
    if (!pod) continue; // The file may be half written, so its previous pod stays.
    known.identity = identity;
    changed = changed || !known.pod || !policies::static_pods::same(*known.pod, **pod);
    known.pod = std::move(*pod);
  }
  const bool all_known = std::ranges::all_of(files, [](const auto& each) { return each.second.pod != nullptr; });
  return std::exchange(complete, all_known) != all_known || changed;
}

void manifests_state::tell() const {
  pod_list all;
  for (auto& [file, each] : files)
    if (each.pod) all.push_back(each.pod);
  if (subscriber) actors::notify(subscriber, load_atom::value, share(std::move(all)), complete);
}

manifests_actor::behavior_type manifests(manifests_state::self_pointer self, manifests_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  (void)s.look();
  const auto scan = [&s] {
    if (s.look()) s.tell();
  };
  periodic_call{self->core(), "scan_manifests", s.config.interval, scan}.start();
  tell_state(self, [self] { return describe_manifests(self->state); });
  return {
      [self](watch_atom, const caf::actor& who) {
        self->state.subscriber = who;
        self->state.tell();
      },
  };
}

} // namespace troupe::actors::kubelet
