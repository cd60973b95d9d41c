#include "actors/kubelet/manifests.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/kubelet/machine.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/kubelet/pod/static_pod.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;

namespace {

/// The files there, each with what changes when it does. Names that begin with a dot are those of editors.
std::map<std::string, std::string> files_at(const std::string& path) {
  std::map<std::string, std::string> out;
  auto add = [&](const fs::path& file) {
    struct stat s{};
    if (::stat(file.c_str(), &s) != 0 || !S_ISREG(s.st_mode)) return;
    out[file.string()] = fmt::format("{}.{}.{}.{}", s.st_ino, s.st_size, s.st_mtim.tv_sec, s.st_mtim.tv_nsec);
  };
  std::error_code ignored;
  if (!fs::is_directory(path, ignored)) {
    add(path);
    return out;
  }
  for (auto& entry : fs::directory_iterator(path, ignored))
    if (!entry.path().filename().string().starts_with('.')) add(entry.path());
  return out;
}

tl::expected<api::object_ptr, std::string> read_manifest(const std::string& file, const std::string& node) {
  auto document = policies::documents::document::read(text_of_file(file));
  if (!document) return tl::unexpected(document.error().text(file));
  auto pod = policies::static_pods::read(document->value(), file, node);
  if (!pod) return tl::unexpected(file + ": " + pod.error());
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
  auto there = files_at(config.path);
  bool changed = std::erase_if(files, [&](auto& each) { return !there.contains(each.first); }) != 0;
  for (auto& [file, identity] : there) {
    auto& known = files[file];
    if (known.identity == identity) continue;
    known.identity = identity;
    auto pod = read_manifest(file, config.node);
    if (pod) {
      changed = changed || !known.pod || !policies::static_pods::same(*known.pod, **pod);
      known.pod = std::move(*pod);
    } else { // It may be half written: what it said before goes on.
      spdlog::warn("manifests: not_a_pod node={} why=\"{}\"", config.node, pod.error());
    }
  }
  return changed;
}

void manifests_state::tell() const {
  pod_list all;
  for (auto& [file, each] : files)
    if (each.pod) all.push_back(each.pod);
  if (subscriber) actors::notify(subscriber, load_atom::value, share(std::move(all)));
}

manifests_actor::behavior_type manifests(manifests_state::self_pointer self, manifests_config config) {
  auto& s = self->state;
  s.config = std::move(config);
  (void)s.look();
  self->delayed_send(self, s.config.interval, tick_atom::value);
  tell_state(self, [self] { return describe_manifests(self->state); });
  return {
      [self](watch_atom, const caf::actor& who) {
        self->state.subscriber = who;
        self->state.tell();
      },
      [self](tick_atom) {
        self->delayed_send(self, self->state.config.interval, tick_atom::value);
        if (self->state.look()) self->state.tell();
      },
  };
}

} // namespace troupe::actors::kubelet
