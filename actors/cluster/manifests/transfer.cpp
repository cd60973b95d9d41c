#include "actors/cluster/manifests/transfer.hpp"
#include "actors/cluster/join/replica_survey.hpp"
#include "actors/cluster/manifests/applier.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/background_job.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/manifests_left_behind.hpp"
#include "policies/text/strings.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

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

using merge_manifests_atom = caf::atom_constant<caf::atom("manifests")>;

using manifest_transfer_actor = caf::typed_actor<
    /// Adds the files, which may be none, and returns all files of the host.
    caf::replies_to<merge_manifests_atom, manifest_contents>::with<manifest_contents>>;

class manifest_transfer_client : public basic_client<manifest_transfer_actor> {
public:
  using basic_client::basic_client;
  auto merge(manifest_contents files) const { return request(merge_manifests_atom::value, std::move(files)); }
};

auto manifest_transfer_role(std::uint64_t node) {
  return typed_role<manifest_transfer_actor>("manifests/" + std::to_string(node));
}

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

task<manifest_contents> merge_manifests_on(const join::registrar_context& context, manifest_transfer_actor host,
                                           manifest_contents added) {
  const manifest_transfer_client client(context.core, host, std::chrono::seconds(added.empty() ? 3 : 10));
  // The host can be busy, because all registrars handle a deleted Node at the same time.
  for (int retries = 20;; --retries) {
    try {
      auto files = co_await client.merge(added);
      co_return files;
    } catch (const request_error& error) {
      if (retries == 0 || code_of(error.cause()) != errc::unavailable) throw;
    }
    co_await wait_for(context.core, std::chrono::milliseconds(100));
  }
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

task<error_or<std::string>> hand_over_manifests(const join::registrar_context& context, const join::registry& all,
                                                std::uint64_t node) {
  const auto lookup = context.directory_client();
  const auto source_role = manifest_transfer_role(node);
  const auto name = all.name_of(node);
  auto warning = fmt::format("{} does not respond or runs an older release; if it has files in <data-dir>/manifests, "
                             "copy them to another API server host",
                             name);
  std::string cause = "no other API server can take them";
  // The record that has changed last usually belongs to the target of the move.
  auto hosts = all.nodes;
  std::ranges::stable_sort(hosts, {}, [](const auto& host) { return host.revision; });
  const manifest_contents none;
  auto contacted = node;
  try {
    const auto source = co_await lookup.current(source_role);
    if (!source) co_return warning;
    const auto files = co_await merge_manifests_on(context, source, none);
    if (files.empty()) co_return std::string();
    manifest_transfer_actor successor;
    for (const auto& host : hosts) {
      if (host.value.removed || join::is_host_impaired(context, host.value.id)) continue;
      if (host.value.id == node || !host.value.has(policies::cluster::component::apiserver)) continue;
      const auto role = manifest_transfer_role(host.value.id);
      const auto found = co_await lookup.current(role);
      if (!found) continue;
      successor = found;
      contacted = host.value.id;
      const auto present = co_await merge_manifests_on(context, found, none);
      if (std::ranges::includes(present, files)) co_return std::string();
    }
    if (successor) {
      const auto merged = co_await merge_manifests_on(context, successor, files);
      spdlog::info("registrar: manifests_moved to={} files={}", all.name_of(contacted), merged.size());
      co_return std::string();
    }
  } catch (const request_error& error) {
    if (contacted == node && code_of(error.cause()) != errc::invalid_argument) co_return warning;
    cause = fmt::format("{}: {}", all.name_of(contacted), user_text(error.cause()));
  }
  co_return failure(fmt::format("cannot copy the manifests of {}: {}; move the files from its <data-dir>/manifests to "
                                "another API server host yourself",
                                name, cause));
}

} // namespace troupe::actors::cluster
