#include "actors/cluster/manifests/transfer.hpp"
#include "actors/cluster/manifests/applier.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/background_job.hpp"
#include "actors/framework/directory/client.hpp"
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
  const manifest_transfer_client client(context.core, host, std::chrono::seconds(10));
  co_return co_await client.merge(std::move(added));
}

} // namespace

caf::actor spawn_manifest_transfer(caf::local_actor& parent, const environment_ptr& env,
                                   const directory::directory_actor& directory, std::uint64_t node,
                                   const std::string& path) {
  return any_actor(parent.spawn(manifest_transfer, env, directory, node, path)).handle();
}

task<> hand_over_manifests(const join::registrar_context& context, const join::registry& all, std::uint64_t node) {
  const auto lookup = context.directory_client();
  const auto source_role = manifest_transfer_role(node);
  const auto source = co_await lookup.current(source_role);
  if (!source) {
    spdlog::warn("registrar: manifests_not_moved name={} why=\"unreachable, or an older release\"", all.name_of(node));
    co_return;
  }
  // The record that has changed last usually belongs to the target of the move.
  auto hosts = all.nodes;
  std::ranges::stable_sort(hosts, {}, [](const auto& host) { return host.revision; });
  const manifest_contents none;
  auto contacted = node;
  try {
    const auto files = co_await merge_manifests_on(context, source, none);
    if (files.empty()) co_return;
    manifest_transfer_actor successor;
    for (const auto& host : hosts) {
      if (host.value.id == node || !host.value.has(policies::cluster::component::apiserver)) continue;
      const auto role = manifest_transfer_role(host.value.id);
      const auto found = co_await lookup.current(role);
      if (!found) continue;
      successor = found;
      contacted = host.value.id;
      const auto present = co_await merge_manifests_on(context, found, none);
      if (std::ranges::includes(present, files)) co_return;
    }
    if (!successor)
      join::reject(api::service_unavailable(
          fmt::format("no other API server can take the manifests of {}; start or upgrade one", all.name_of(node))));
    const auto merged = co_await merge_manifests_on(context, successor, files);
    spdlog::info("registrar: manifests_moved to={} files={}", all.name_of(contacted), merged.size());
  } catch (const request_error& error) {
    join::reject(api::bad_request(fmt::format(
        "cannot move the manifests: {}: {}; move the files out of <data-dir>/manifests on {} yourself, and try again",
        all.name_of(contacted), text_of(error.cause()), all.name_of(node))));
  }
}

} // namespace troupe::actors::cluster
