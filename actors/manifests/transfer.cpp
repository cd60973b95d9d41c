#include "actors/manifests/transfer.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/background_job.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/manifests/source.hpp"
#include "policies/framework/health/problems/manifests_left_behind.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"

namespace troupe::actors::manifests {

error_or<manifest_contents> export_manifests(const std::string& path) {
  constexpr std::size_t bytes_max = std::size_t{8} << 20;
  manifest_contents out;
  std::size_t bytes = 0;
  for (auto& file : manifest_directory(path)->read()) {
    if (!file.content) return failure(file.name, file.content.error());
    bytes += file.name.size() + file.content->size();
    if (bytes > bytes_max) return failure("the files are larger than 8 MiB");
    out.emplace(file.name, std::move(*file.content));
  }
  return out;
}

error_or<> import_manifests(const std::string& path, const manifest_contents& files) {
  const auto present = export_manifests(path);
  if (!present) return failure(present.error());
  for (const auto& [name, content] : files) {
    for (const auto part : text::split(name, '/'))
      if (part.empty() || part.starts_with('.')) return failure(name + " is not a valid path");
    if (present->contains(name) && present->at(name) != content)
      return failure(name + " already exists with other content");
  }
  constexpr auto durable = storage::files::durability::power_failure;
  for (const auto& [name, content] : files) {
    if (present->contains(name)) continue;
    const auto file = std::filesystem::path(path) / name;
    auto written = storage::files::create_directories(file.parent_path(), 0700, durable);
    if (written) written = storage::files::replace(file, content, durable);
    if (!written) return failure(written.error().message);
  }
  return {};
}

namespace {

struct manifest_transfer_state {
  static inline const char* name = "manifest_transfer";

  void respond(const error_or<manifest_contents>& files) {
    if (!pending) return;
    if (files)
      pending->deliver(*files);
    else
      pending->deliver(make_error(errc::invalid_argument, files.error().message()));
    pending.reset();
  }

  background_job job;
  std::optional<response_promise<manifest_contents>> pending;
};

manifest_transfer_actor::behavior_type
manifest_transfer(stateful<manifest_transfer_state, manifest_transfer_actor::base>* self, const environment_ptr& env,
                  const directory::directory_actor& directory, std::uint64_t node, const std::string& path) {
  directory::offer(directory, manifest_transfer_role(node), self);
  tell_state(self, [self] { return api::json::object{{"busy", self->state.pending.has_value()}}; });
  return {[self, env, path](merge_manifests_atom, const manifest_contents& added) -> caf::result<manifest_contents> {
    if (self->state.pending) return make_error(errc::unavailable, "another transfer is in progress");
    const auto promise = self->make_promise<manifest_contents>();
    self->state.pending.emplace(promise);
    self->state.job.submit(*self, *env, [self, path, added]() -> std::function<void()> {
      auto merged = import_manifests(path, added).and_then([&] { return export_manifests(path); });
      return [self, files = std::move(merged)] { self->state.respond(files); };
    });
    return promise;
  }};
}

struct manifest_monitor_state {
  static inline const char* name = "manifest_monitor";
  using self_pointer = stateful<manifest_monitor_state, task_actor::base>*;
  explicit manifest_monitor_state(self_pointer s) : self(s) {}

  void check() {
    job.submit(*self, *env, [this, root = path]() -> std::function<void()> {
      return [this, found = has_manifests(root)] {
        has_files = found;
        health::reporter(*self).set(health::manifests_left_behind, subject,
                                    found ? "this host has no API server, so it does not apply its manifests" : "");
        timer.start(std::chrono::seconds(30));
      };
    });
  }

  self_pointer self;
  environment_ptr env;
  std::string subject, path;
  bool has_files = false;
  background_job job;
  actor_timer timer{self->core(), "check", [this] { check(); }};
};

task_actor::behavior_type manifest_monitor(manifest_monitor_state::self_pointer self, const environment_ptr& env,
                                           const std::string& node_name, const std::string& path) {
  auto& s = self->state;
  s.env = env;
  s.subject = "nodes/" + node_name;
  s.path = path;
  tell_state(self, [&s] { return api::json::object{{"hasFiles", s.has_files}}; });
  s.timer.start(std::chrono::seconds(1));
  return no_messages();
}

} // namespace

caf::actor spawn_manifest_transfer(caf::local_actor& parent, const environment_ptr& env,
                                   const directory::directory_actor& directory, std::uint64_t node,
                                   const std::string& path) {
  return any_actor(parent.spawn(manifest_transfer, env, directory, node, path)).handle();
}

caf::actor spawn_manifest_monitor(caf::local_actor& parent, const environment_ptr& env, const std::string& node_name,
                                  const std::string& path) {
  return any_actor(parent.spawn(manifest_monitor, env, node_name, path)).handle();
}

} // namespace troupe::actors::manifests
