#include "policies/kubelet/node/eviction.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/quantity.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include "policies/kubelet/pod/termination.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

// Kubernetes ends each of these texts with a space.
constexpr std::string_view storage = "ephemeral-storage";

/// Of a volume on disk with a limit that the kernel does not enforce; zero for others.
api::quantity volume_limit(corev1::volume volume) {
  if (!volume.empty_dir().medium().empty()) return {}; // Memory or huge pages.
  return volume.empty_dir().size_limit().value_or(api::quantity{});
}

bool is_long_lived(const container_ref& c) {
  return c.kind == container_kind::app || c.kind == container_kind::sidecar;
}

void add_volumes(corev1::pod pod, const std::vector<volume_place>& places, std::vector<disk_limit>& out) {
  for (auto v : pod.spec().volumes()) {
    auto limit = volume_limit(v);
    auto name = v.name();
    auto place = std::ranges::find(places, name, &volume_place::name);
    if (limit.value() <= 0 || place == places.end()) continue;
    out.push_back({fmt::format("Usage of EmptyDir volume \"{}\" exceeds the limit \"{}\". ", name, limit.text()),
                   limit.value(),
                   {place->path},
                   {}});
  }
}

} // namespace

bool has_disk_limits(corev1::pod pod) {
  if (is_critical(pod)) return false;
  if (pod.spec().volumes().find_if([](auto volume) { return volume_limit(volume).value() > 0; })) return true;
  return std::ranges::any_of(containers_of(pod),
                             [](auto& c) { return is_long_lived(c) && !c.spec.resources().limits()[storage].zero(); });
}

std::vector<disk_limit> disk_limits(corev1::pod pod, const pod_record& record, const std::vector<volume_place>& places,
                                    const std::string& pod_directory, const std::string& log_directory) {
  std::vector<disk_limit> out, single;
  add_volumes(pod, places, out);
  disk_limit whole;
  for (auto& place : places)
    if (place.kind == volume_kind::empty || (place.kind == volume_kind::content && !place.in_memory))
      whole.directories.push_back(place.path);
  // Containers can also write to their /etc/hosts and to the files for termination messages.
  whole.directories.insert(whole.directories.end(),
                           {log_directory, pod_directory + "/etc-hosts", pod_directory + "/containers"});
  api::quantity sum;
  for (auto& c : containers_of(pod)) {
    if (!is_long_lived(c)) continue;
    auto& r = record.of(c.name());
    std::vector<std::uint32_t> processes;
    if (r.running() && r.current.value().pid != 0) processes.push_back(r.current.value().pid);
    whole.processes.insert(whole.processes.end(), processes.begin(), processes.end());
    auto limit = c.spec.resources().limits()[storage];
    if (limit.zero()) continue;
    // The sum takes the notation of its first part.
    sum.zero() ? void(sum = limit) : void(sum += limit);
    single.push_back(
        {fmt::format("Container {} exceeded its local ephemeral storage limit \"{}\". ", c.name(), limit.text()),
         limit.value(),
         {fmt::format("{}/{}", log_directory, c.name())},
         std::move(processes)});
  }
  if (single.empty()) return out;
  // The files that an init container has written within its limit remain in the volumes.
  api::quantity sidecars;
  for (const auto container : pod.spec().init_containers()) {
    auto limit = container.resources().limits()[storage];
    limit += sidecars;
    if (api::is_sidecar(container)) sidecars = limit;
    if (limit > sum) sum = limit;
  }
  sum += pod.spec().overhead()[storage];
  whole.exceeded =
      fmt::format("Pod ephemeral local storage usage exceeds the total limit of containers {}. ", sum.text());
  whole.bytes_max = sum.value();
  out.push_back(std::move(whole));
  std::ranges::move(single, std::back_inserter(out));
  return out;
}

std::int64_t last_grace_seconds(corev1::pod pod, std::string_view reason) {
  return reason == evicted_reason ? eviction_grace_seconds : grace_seconds(pod);
}

} // namespace troupe::policies::node
