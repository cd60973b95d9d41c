#include "tools/import/volume_import.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "net/owned/tree_copy.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/cluster/k3s/local_path.hpp"
#include "storage/files/replace.hpp"
#include "tools/import/report.hpp"
#include "tools/troupe/settings.hpp"
#include <fstream>
#include <set>
#include <unistd.h>

namespace troupe::tools::kubectl::importing {

namespace fs = std::filesystem;
namespace k3s = policies::k3s;

namespace {

using policies::volumes::source_version_annotation;

std::string copied_version(view volume) {
  return volume["metadata.annotations"].member(source_version_annotation).text();
}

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

/// A pod would keep writing to the directory that was moved aside.
void require_unused(session& s, const item& claim) {
  for (const auto& pod : select_items(s, builtin("v1", "Pod"), claim.ns, "", "status.phase=Running"))
    for (const auto volume : pod["spec.volumes"].items())
      if (volume["persistentVolumeClaim.claimName"] == claim.name)
        fail("the pod {} still uses the previous copy; scale its workload to zero", pod.name);
}

std::string handle_of_copy(const std::string& name, view present, view storage_class) {
  if (present["spec.csi.driver"] == policies::volumes::local_provisioner)
    return present["spec.csi.volumeHandle"].text();
  if (!storage_class || !policies::volumes::can_have_local_volumes(storage_class.value().as_object())) return name;
  return policies::volumes::handle_in_class(storage_class.value().as_object(), name);
}

fs::path directory_of_copy(const std::string& handle, const std::string& data_dir) {
  const auto parsed = policies::volumes::volume_handle::parse(handle);
  if (!parsed) fail("{} is not a valid location; fix the parameter \"directory\" of its StorageClass", quote(handle));
  if (parsed->directory.empty()) return fs::weakly_canonical(fs::absolute(data_dir) / "volumes") / parsed->name;
  if (const auto disk = fs::path(parsed->directory).parent_path(); !fs::is_directory(disk))
    fail("the directory {} of its StorageClass does not exist; mount or create it", disk.string());
  return fs::weakly_canonical(parsed->directory) / parsed->name;
}

std::string conflict_with_copy(const volume_import& plan, view present, bool is_here) {
  const auto now = survey_volume(plan.source);
  const auto copied = copied_version(present);
  // Change times are comparable only on one host, and older releases recorded no version.
  if (is_here ? copied == now.version : copied.starts_with(now.listing)) return {};
  if (is_here && copied.empty() && survey_volume(plan.target).listing == now.listing) return {};
  return fmt::format("{} {} changed since it was copied; to copy it again, {}stop its pods, move {} aside and repeat "
                     "the import; to keep the copy, add --force",
                     plan.source.string(), copied.empty() ? "may have" : "has",
                     is_here ? "" : "move the volume to this node, ", plan.target.string());
}

} // namespace

volume_import plan_volume_import(session& s, const item& claim, view original, view storage_class,
                                 space_budget& space) {
  const auto name = claim["spec.volumeName"].text();
  if (has(name, "/") || name.starts_with('.')) fail("{} is not a valid volume name", quote(name));
  const auto stored = s.server().find("/api/v1/persistentvolumes/" + name);
  const view present = stored;
  const bool exists = !stored.is_null();
  if (present["status.phase"] == "Released")
    fail("the PersistentVolume {} belongs to a deleted PVC; remove its spec.claimRef.uid to use it again", name);
  const auto pending = [&](const std::string& advice) {
    return volume_import{.remark = exists ? "" : "stays Pending until its data is copied: " + advice};
  };
  if (!original) return pending(fmt::format("repeat the import with the PersistentVolume {}", name));
  const auto source = k3s::directory_of(original), host = k3s::host_of(original);
  const auto elsewhere = fmt::format("repeat the import on the host that has {} ({})", source, or_else(host, "any"));
  if (!source.starts_with('/')) fail("its PersistentVolume has no absolute path");
  if (!fs::exists(source)) return pending(elsewhere);

  const auto data_dir = s.flags.given("data-dir") ? s.flags.text("data-dir") : local_data_dir();
  const auto node = node_of_data_dir(s, data_dir);
  if (fs::is_empty(source) && !host.empty() && view(node)["metadata.name"] != host)
    return pending(elsewhere + "; here it is empty, so add a file to it if that is correct");
  const auto handle = handle_of_copy(name, present, storage_class);
  const auto target = directory_of_copy(handle, data_dir);
  volume_import out{
      .source = fs::canonical(source), .draft = target.parent_path() / (".import-" + name), .target = target};
  if (exists) {
    if (policies::volumes::is_moving(stored.as_object())) fail("its volume is being moved; repeat the import later");
    const bool is_here = present["spec.csi.volumeAttributes"].member(policies::volumes::node_attribute) ==
                         view(node)["metadata.name"].text();
    if (!is_here || fs::exists(target)) return {.conflict = conflict_with_copy(out, present, is_here)};
    require_unused(s, claim);
  }
  if (fs::exists(out.target)) fail("{} already exists and is never overwritten; move it aside", out.target.string());
  if (out.target.string().starts_with((out.source / "").string())) fail("{} contains the data directory", source);
  require_unmounted(original);
  const auto survey = survey_volume(out.source);
  if (survey.has_other_owners && ::geteuid() != 0) fail("{} has files of other users; run the import as root", source);
  out.volume = k3s::copied_volume(original, node.as_object());
  place(out.volume, "spec.csi.volumeHandle") = handle;
  object_place(out.volume, "metadata.annotations")[source_version_annotation] = survey.version;
  if (!exists) s.server().send("POST", "/api/v1/persistentvolumes?dryRun=All", out.volume);
  out.remark = fmt::format("{} to {} ({} MiB)", source, out.target.string(), survey.usage.bytes >> 20);
  if (space.reserve(out.source, out.draft, survey.usage) < 0.05)
    out.remark += "; less than 5% of the disk stays free, so the node may evict pods";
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
  if (survey_volume(source).version != copied_version(volume))
    fail("{} changed during the import. No object was created. Stop its writers and repeat the import.",
         source.string());
}

void volume_import::publish(session& s) const {
  const auto path = "/api/v1/persistentvolumes/" + view(volume)["metadata.name"].text();
  if (s.server().find(path).is_null()) {
    s.server().send("POST", s.write_path("/api/v1/persistentvolumes", "troupe-import"), volume);
    inform(s.flags, "{} created\n", title_of(volume));
  } else {
    json::value patch = json::object();
    object_place(patch, "metadata.annotations")[source_version_annotation] = copied_version(volume);
    s.server().call({"PATCH", path, go_json(patch), "application/merge-patch+json"});
  }
  const auto done = storage::files::move(draft, target, storage::files::durability::power_failure);
  if (!done) throw failure(done.error().message);
}

} // namespace troupe::tools::kubectl::importing
