#include "actors/kubelet/disk.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/standard_directory.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/health/problems/log_not_removed.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::kubelet {

namespace fs = std::filesystem;

namespace {

bool is_host_path(const volume_order& volume) { return volume.place.kind == policies::node::volume_kind::host_path; }

void make_volumes(const pod_order& order, bool host_paths) {
  std::string error; // A volume that fails must not keep the others from being updated.
  for (auto& v : order.volumes) {
    try {
      if (is_host_path(v) == host_paths) make_volume(v, order.group, order.now);
    } catch (const std::exception& e) {
      if (error.empty()) error = fmt::format("MountVolume.SetUp failed for volume \"{}\" : {}", v.place.name, e.what());
    }
  }
  if (!error.empty()) throw std::runtime_error(error);
}

/// The pod's own files are written in the actor, so that they cannot reappear after the pod's removal.
caf::result<void> make_all(const volume_workers& workers, const shared<pod_order>& order) {
  tracing::set_work(tracing::category::disk);
  auto own = respond_with([&] { make_volumes(*order, false); });
  if (own.err || std::ranges::none_of(order->volumes, is_host_path)) return own;
  return workers.run(order->directory, [order] { make_volumes(*order, true); }, 4);
}

/// The files are named after the attempt. A container can write any amount to its file, and the runtime has read the
/// message by the time that the next run starts.
void remove_earlier_termination_files(const fs::path& file) {
  const auto attempt = text::leading_number<std::uint64_t>(file.filename().string());
  for (const auto& name : runtime::files::names(file.parent_path()))
    if (name[0] >= '0' && name[0] <= '9' && text::leading_number<std::uint64_t>(name) < attempt)
      fs::remove(file.parent_path() / name);
}

caf::result<shared<resolved_mounts>> make_container(const volume_workers& workers,
                                                    const shared<container_order>& order) {
  tracing::set_work(tracing::category::disk);
  const auto written = respond_with([&] {
    if (!order->hosts_file.empty()) write_file(order->hosts_file, order->hosts_text, 0644);
    if (order->termination_file.empty()) return;
    remove_earlier_termination_files(order->termination_file);
    write_file(order->termination_file, "", 0666);
  });
  if (written.err) return written.err;
  // Each run of a container replaces the mounts of the previous one.
  const std::string pins =
      order->termination_file.empty() ? fs::path() : fs::path(order->termination_file).replace_filename("subpaths");
  const bool reads_volumes = std::ranges::any_of(order->mounts, [](auto& each) {
    return !each.sub_path.empty() || each.mount.spread == policies::oci::propagation::bidirectional;
  });
  if (!reads_volumes && policies::node::nested_mounts(order->mounts).empty())
    return respond_with([&] { return share(resolve_mounts(order->mounts, pins).mounts); });
  const auto resolve = [order, pins](const response_promise<shared<resolved_mounts>>& response) {
    return [response, resolved = resolve_mounts(order->mounts, pins)] {
      // Only the actor writes to content volumes, so this cannot overlap with an update.
      try {
        for (const auto& each : resolved.nested)
          create_content_mount_point(each.root, each.path, each.is_directory);
        response.deliver(share(resolved_mounts(resolved.mounts)));
      } catch (const std::exception& e) {
        response.deliver(make_error(errc::runtime_failed, e.what()));
      }
    };
  };
  return workers.submit<shared<resolved_mounts>>(pins, 1, resolve);
}

/// Includes deleted logs, which the runtime must reopen.
std::vector<std::string> large_logs(const log_order& order) {
  std::vector<std::string> out;
  struct stat s{};
  for (auto& [id, path] : order.logs)
    if (::stat(path.c_str(), &s) == 0 ? static_cast<std::uint64_t>(s.st_size) > order.bytes_max
                                      : errno == ENOENT && !path.empty())
      out.push_back(id);
  return out;
}

/// Counts on until it is known whether the limit is exceeded.
std::int64_t use_of(const policies::node::disk_limit& limit) {
  std::int64_t used = 0;
  auto add = [&](const std::string& directory) {
    if (!directory.empty() && used <= limit.bytes_max)
      used += disk_use(directory, limit.bytes_max - used, limit.counts_inodes);
  };
  for (auto& directory : limit.directories)
    add(directory);
  for (auto process : limit.processes) {
    const auto layer = writable_layer(process);
    add(layer);
    if (!layer.empty()) add(fs::path(layer).replace_filename("volumes")); // The volumes that the image declares.
  }
  return used;
}

std::uint64_t first_exceeded(const disk_limits& all) {
  const auto found = std::ranges::find_if(all, [](const auto& limit) { return use_of(limit) > limit.bytes_max; });
  return static_cast<std::uint64_t>(found - all.begin());
}

/// The part of `path` below `root`. Throws if the path is elsewhere.
std::string_view path_below(const std::string& root, std::string_view path) {
  if (root.empty() || !path.starts_with(root + "/"))
    throw std::runtime_error(fmt::format("\"{}\" is not below \"{}\"", path, root));
  return path.substr(root.size() + 1);
}

void remove_pod_directory(const fs::path& pods_dir, std::string_view uid) {
  const net::owned::directory pods(pods_dir);
  const auto done = pods.unmount(uid)
                        .and_then([&] { return standard_directory(pods_dir.parent_path()).unmount_pod(uid); })
                        .and_then([&] { return pods.remove(uid); });
  if (!done) throw std::runtime_error(done.error().message());
}

} // namespace

disk_inside::behavior_type disk(stateful<disk_state, disk_inside::base>* self, const environment_ptr& env,
                                const std::string& pods_dir, const std::string& logs_dir) {
  const volume_workers workers(self, env);
  tell_state(self, [workers] { return workers.describe(); });
  return {
      [=](write_atom, const shared<pod_order>& order) { return make_all(workers, order); },
      [=](start_atom, const shared<container_order>& order) { return make_container(workers, order); },
      [=](remove_atom, const std::string& directory, const std::string& logs) {
        tracing::set_work(tracing::category::disk);
        return respond_with([&] {
          if (!directory.empty()) remove_pod_directory(pods_dir, path_below(pods_dir, directory));
          if (logs.empty()) return;
          // Leftover logs must not keep the pod from being deleted.
          if (const auto done = runtime::remove_pod_logs(logs_dir, path_below(logs_dir, logs)); !done)
            health::reporter(*self).record(health::log_not_removed, logs, done.error().message());
        });
      },
      [](logs_atom, const shared<log_order>& order) { return large_logs(*order); },
      [](measure_atom, const shared<disk_limits>& all) {
        std::vector<std::int64_t> out;
        for (auto& place : *all)
          out.push_back(use_of(place));
        return out;
      },
      [](env_files_atom, const shared<env_file_places>& places) {
        return respond_with([&] { return share(read_env_files(*places)); });
      },
      [](check_limits_atom, const shared<disk_limits>& all) { return first_exceeded(*all); },
      [=](stats_atom, const std::string& path) {
        return workers.run(path, [path] { return file_system_of(path); }, 1);
      },
      [](node_log_atom, const std::string& root,
         const std::string& path) -> caf::result<std::uint32_t, std::string, std::string> {
        auto page = read_node_log(root, path);
        return {page.code, std::move(page.content_type), std::move(page.body)};
      },
      [=](make_atom, const std::string& type) {
        // The queue is short enough for RSA keys to be ready before their requests time out.
        return workers.run(type + " keys", [type] { return net::certificates::generate_pod_key(type); }, 8);
      },
      [](list_atom, const std::string& directory) {
        return respond_with([&] {
          std::vector<std::string> out;
          if (fs::exists(directory))
            for (auto& entry : fs::directory_iterator(directory))
              out.push_back(entry.path().filename().string());
          return out;
        });
      },
      workers.on_done(),
  };
}

} // namespace troupe::actors::kubelet
