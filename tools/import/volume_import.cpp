#include "tools/import/volume_import.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "net/owned/tree_copy.hpp"
#include "policies/cluster/k3s/local_path.hpp"
#include "storage/files/replace.hpp"
#include "tools/troupe/settings.hpp"
#include <fstream>
#include <set>

namespace troupe::tools::kubectl::importing {

namespace fs = std::filesystem;
namespace k3s = policies::k3s;

namespace {

/// Containers keep running when the k3s service stops.
void require_unmounted(view volume) {
  std::set<fs::path> namespaces;
  for (const auto& process : fs::directory_iterator("/proc")) {
    const auto pid = process.path().filename().string();
    if (!parse_integer(pid)) continue;
    std::error_code unknown;
    if (!namespaces.insert(fs::read_symlink(process.path() / "ns/mnt", unknown)).second && !unknown) continue;
    std::ifstream mounts(process.path() / "mountinfo");
    for (std::string line; std::getline(mounts, line);)
      if (k3s::is_mounted_in(line, volume))
        fail("process {} still has its volume mounted; stop k3s and its containers with k3s-killall.sh", pid);
  }
}

json::value node_of_data_dir(session& s, const std::string& data_dir) {
  const auto local = actors::cluster::load_instance(data_dir);
  if (!local)
    fail("cannot copy its data: {}; set --data-dir to the directory of this host's node", local.error().message());
  auto node = s.server().find("/api/v1/nodes/" + local->node_name);
  if (node.is_null())
    fail("cannot copy its data: the node {} in {} is not in this cluster", local->node_name, data_dir);
  return node;
}

} // namespace

volume_import plan_volume_import(session& s, const std::string& name, view original) {
  if (has(name, "/") || name.starts_with('.')) fail("{} is not a valid volume name", quote(name));
  const bool exists = !s.server().find("/api/v1/persistentvolumes/" + name).is_null();
  const auto pending = [&](const std::string& advice) {
    return volume_import{.remark = exists ? "" : "stays Pending until its data is copied: " + advice};
  };
  if (!original) return pending(fmt::format("repeat the import with the PersistentVolume {}", name));
  const auto source = k3s::directory_of(original), host = k3s::host_of(original);
  const auto elsewhere = fmt::format("repeat the import on the host that has {} ({})", source, or_else(host, "any"));
  if (!source.starts_with('/')) fail("its PersistentVolume has no absolute path");
  if (!fs::exists(source)) return pending(elsewhere);

  const auto data_dir = s.flags.given("data-dir") ? s.flags.text("data-dir") : local_data_dir();
  const auto home = fs::weakly_canonical(fs::absolute(data_dir) / "volumes");
  volume_import out{.source = fs::canonical(source), .draft = home / (".import-" + name), .target = home / name};
  if (exists && (!fs::exists(out.draft) || fs::exists(out.target))) return {};
  const auto node = node_of_data_dir(s, data_dir);
  if (fs::is_empty(source) && !host.empty() && view(node)["metadata.name"] != host)
    return pending(elsewhere + "; here it is empty, so add a file to it if that is correct");
  if (fs::exists(out.target)) fail("{} already exists and is never overwritten; move it aside", out.target.string());
  if (out.target.string().starts_with((out.source / "").string())) fail("{} contains the data directory", source);
  require_unmounted(original);
  out.volume = k3s::copied_volume(original, node.as_object());
  if (!exists) s.server().send("POST", "/api/v1/persistentvolumes?dryRun=All", out.volume);
  out.remark = fmt::format("{} to {}", source, out.target.string());
  return out;
}

void volume_import::copy() const {
  const auto home =
      storage::files::create_directories(draft.parent_path(), 0700, storage::files::durability::power_failure);
  if (!home) throw failure(home.error().message);
  net::owned::tree_copy tree(source, draft);
  auto next_report = std::chrono::steady_clock::now();
  const auto copied = tree.run(net::owned::copy_mode::exact, [&](const net::owned::copy_totals& totals) {
    if (std::chrono::steady_clock::now() < next_report) return true;
    fmt::print(stderr, "Copying {}: {} files, {} MiB\n", source.string(), totals.files, totals.copied_bytes >> 20);
    next_report = in(2s);
    return true;
  });
  if (const auto done = copied.and_then([&](const auto&) { return tree.sync(); }); !done)
    fail("cannot copy {}: {}\nNo object was created. Repeat the import, or delete {}/.import-* to free the space.",
         source.string(), done.error().message(), draft.parent_path().string());
}

void volume_import::publish() const {
  const auto done = storage::files::move(draft, target, storage::files::durability::power_failure);
  if (!done) throw failure(done.error().message);
}

} // namespace troupe::tools::kubectl::importing
