#include "policies/api/pod.hpp"
#include "policies/diagnostics/why/log_errors.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/diagnostics/why/settings.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

void add_node_labels(const setting_context& at, std::string_view key) {
  std::set<std::string_view> values;
  const auto& nodes = at.list("nodes");
  for (const corev1::node node : nodes)
    values.insert(node.labels().find(key).value_or("unset"));
  at.add(fmt::format("on the nodes, the label {} is", key), text::join(values, " or "));
}

void add_requests(const setting_context& at, corev1::pod_spec spec) {
  for (const auto container : api::init_and_regular_containers(spec))
    for (const auto& [name, amount] : container.resources().requests()) {
      if (at.found.text.find(name) == std::string::npos) continue;
      at.add("container",
             fmt::format("{} requests {} {}{}", container.name(), name, amount.text(),
                         container.resources().limits()[name] == amount ? " (an omitted request defaults to the limit)"
                                                                        : ""));
      api::quantity largest;
      for (const corev1::node node : at.list("nodes"))
        largest = std::max(largest, node.status().allocatable()[name]);
      if (!at.list("nodes").empty())
        at.add("the largest node has allocatable", fmt::format("{} {}", name, largest.text()));
    }
  at.add("the pod has", quote_fields(spec, {"overhead", "resources"}));
}

void add_scheduling_settings(const setting_context& at, corev1::pod_spec spec) {
  const auto& detail = at.found.detail;
  if (detail == causes::insufficient.id) add_requests(at, spec);
  add_node_selection(at, spec);
  at.add("it has", quote_fields(spec.affinity(), {"podAffinity", "podAntiAffinity"}));
  at.add("it has", quote_fields(spec, {"topologySpreadConstraints", "runtimeClassName"}));
  for (const auto each : spec.topology_spread_constraints())
    add_node_labels(at, each.topology_key());
  for (const auto each : spec.affinity().pod_affinity().required_during_scheduling_ignored_during_execution())
    add_node_labels(at, each.topology_key());
  if (detail == causes::anti_affinity.id && !spec.affinity().pod_anti_affinity())
    for (const corev1::pod other : at.list("pods"))
      at.add(name_of(other.document()) + " has", quote_fields(other.spec().affinity(), {"podAntiAffinity"}));
  if (detail == causes::host_port.id)
    for (const auto container : spec.containers())
      for (const auto port : container.ports())
        at.add(spec.host_network() ? "with hostNetwork, it needs" : "it needs", quote_fields(port, {"hostPort"}));
  if (detail == causes::volume_affinity.id)
    for (const auto& claim : at.subject.below)
      for (const corev1::persistent_volume volume : claim.children)
        at.add(name_of(volume.document()) + " has", quote_fields(volume.spec(), {"nodeAffinity"}));
  if (waits_for_taints(at.subject.object)) at.add("it has", quote_fields(spec, {"tolerations"}));
}

void add_probe_settings(const setting_context& at, corev1::container container) {
  const bool is_startup = at.found.detail == causes::startup_kill.id,
             is_liveness = at.found.detail == causes::liveness_kill.id;
  const auto probe = is_startup    ? container.startup_probe()
                     : is_liveness ? container.liveness_probe()
                                   : container.readiness_probe();
  if (!probe) return;
  // HTTP headers are omitted, because they can hold credentials.
  at.add(fmt::format("the probe of container {} has", container.name()),
         quote_fields(probe.http_get(), {"scheme", "protocol", "host", "port", "path"}) +
             quote_fields(probe, {"tcpSocket", "grpc", "exec"}));
  at.add("it has", quote_fields(probe, {"timeoutSeconds"}));
  const auto port = probe.http_get() ? probe.http_get().port() : probe.tcp_socket().port();
  if (port.is_string())
    at.add("the container declares", or_default(quote_fields(container, {"ports"}), "no named port"));
  if (!probe.http_get().host().empty() || !probe.tcp_socket().host().empty())
    at.add("because host is set,", "the node connects to that address instead of the pod");
  if (probe.http_get().scheme() == "HTTPS") at.add("the scheme HTTPS", "fails if the port serves plain HTTP");
  if (at.subject.listeners && !probe.exec())
    at.add("the pod listens on", or_default(text::join(at.subject.listeners.value(), ", "), "no TCP port"));
  if (is_startup || (is_liveness && !container.startup_probe()))
    at.add("the time to start is limited by",
           quote_fields(probe, {"initialDelaySeconds", "periodSeconds", "failureThreshold"}));
}

/// Mentions a CPU limit that may contribute to a probe failure. `CPUThrottled` reports the clear cases.
void add_cpu_limit(const setting_context& at, corev1::container container) {
  constexpr std::int64_t low_millicores = 50, noticeable_percent = 5;
  const auto limit = cpu_limit_of(at.subject.object, container);
  if (limit.empty() || !has_phrase(at.found.text, "refused|timed out|deadline exceeded|i/o timeout")) return;
  const auto percent = throttled_percent(at.subject, container);
  if (percent.value_or(0) >= noticeable_percent)
    at.add("container", fmt::format("{} is throttled by its CPU limit of {} in {}% of recent scheduling periods",
                                    container.name(), limit, percent.value_or(0)));
  else if (!percent && limit.ends_with('m') && text::leading_number<std::int64_t>(limit) <= low_millicores)
    at.add("container", fmt::format("{} has a CPU limit of only {}, so it may be throttled", container.name(), limit));
}

/// Whether a mount at `directory` can explain why the command was not found. `command` is empty if the image sets it.
bool can_hide_command(std::string_view directory, std::string_view command, std::string_view error) {
  if (has_phrase(error, "permission denied|exec format")) return false;
  if (directory == "usr") return true;
  // The runtime finds the file before the kernel looks for its loader.
  if (directory == "lib" || directory == "lib64" || directory == "usr/lib") return !has_phrase(error, "stat |$path");
  return directory.ends_with("bin") && (!command.starts_with('/') || command.substr(1).starts_with(directory));
}

void add_command_settings(const setting_context& at, corev1::container container) {
  std::vector<std::string_view> words(container.command().begin(), container.command().end());
  words.insert(words.end(), container.args().begin(), container.args().end());
  if (words.size() > 3 && words[0].ends_with("sh") && words[1] == "-c" && !has_phrase(words[2], "$"))
    at.add("the shell runs only the first item after -c, and", "ignores the other items of command and args");
  const auto has_shell = [](std::string_view word) { return word.ends_with("sh"); };
  if (std::ranges::none_of(words, has_shell) && has_phrase(text::replace_all(text::join(words, " "), "$(", ""), "$|&&"))
    at.add("its command has no shell, so", "$NAME and && are passed literally, and only $(NAME) is expanded");
  if (container.command().empty() && !words.empty()) at.add("its args replace", "the image's CMD");
  at.add("it has", quote_fields(container, {"workingDir"}));
  if (at.found.detail == details::exited_with_error &&
      container.security_context().read_only_root_filesystem().value_or(false))
    at.add("it has", "readOnlyRootFilesystem");
  if (at.found.detail != details::wrong_command) return;
  if (!words.empty() && has_phrase(words[0], " "))
    at.add("the first item of its command has spaces, but", "each argument must be a separate item");
  const auto path = container.env().find_if([](auto each) { return each.name() == "PATH"; });
  at.add("its env replaces the image's PATH with", path.value());
  for (const auto mount : container.volume_mounts()) {
    const auto directory = text::trim(mount.mount_path(), "/");
    if (can_hide_command(directory, container.command().empty() ? std::string_view() : words[0], at.found.text)) {
      at.add("the volume", fmt::format("{} hides the image's files in {}", mount.name(), mount.mount_path()));
      at.found.fix = "Mount the volume at another path, or mount single files with subPath.";
    }
    at.add(fmt::format("its mount at {} has", mount.mount_path()), quote_fields(mount, {"subPath"}));
  }
}

void add_init_settings(const setting_context& at, corev1::container container) {
  if (container.document().contains("restartPolicy"))
    return at.add("the next containers wait for its startupProbe",
                  quote_fields(container.startup_probe(), {"tcpSocket", "exec"}));
  at.add("it lacks restartPolicy: Always, so", "the next containers wait for it to exit");
  const auto open =
      has_sidecar(at.subject.object) ? "" : text::join(at.subject.listeners.value_or(std::vector<std::string>()), ", ");
  at.add("it is a server that listens on", open);
  at.found.fix = "If it is a server or sidecar, give it restartPolicy: Always.";
  if (open.empty()) at.found.fix += " Otherwise, start what it waits for, or correct the address that it uses.";
}

void add_memory_settings(const setting_context& at, corev1::container container) {
  const auto limit = api::string_at(container.document(), {"resources", "limits", "memory"});
  if (limit.ends_with('m') || (!limit.empty() && limit.size() < 7 && text::all_digits(limit))) {
    at.add("the memory limit",
           fmt::format("{} is in {}", limit, limit.ends_with('m') ? "thousandths of a byte" : "bytes"));
    at.found.fix = "Write the memory limit with the unit Mi or Gi.";
  }
  if (at.found.detail != details::out_of_memory) return;
  for (const auto volume : corev1::pod(at.subject.object).spec().volumes())
    if (volume.empty_dir().medium() == "Memory")
      at.add("the limit includes the files in the emptyDir",
             fmt::format("{}, which has medium: Memory", volume.name()));
}

void add_shadowed_variables(const setting_context& at, corev1::container container) {
  std::map<std::string, std::string, std::less<>> origins;
  const auto define = [&](const std::string& name, const std::string& origin) {
    if (has_phrase(name, "-|.| ")) at.add("a shell cannot read the variable", fmt::format("{} from {}", name, origin));
    if (const auto earlier = std::exchange(origins[name], origin); !earlier.empty())
      at.add("the variable", fmt::format("{} from {} overrides the one from {}", name, origin, earlier));
  };
  for (const auto source : container.env_from()) {
    at.add("its envFrom has", quote_fields(source, {"prefix"}));
    const auto name = or_default(source.secret_ref().name(), source.config_map_ref().name());
    if (const auto* config = find_referenced(at.subject, source.secret_ref() ? "Secret" : "ConfigMap", name)) {
      for (const auto& [key, value] : api::string_map(api::find(*config, {"data"})))
        define(fmt::format("{}{}", source.prefix(), key), name_of(*config));
    } else if (at.subject.unreadable.empty() && api::is_active(at.subject.object)) {
      at.add("its envFrom names the missing", name);
    }
  }
  for (const auto variable : container.env())
    define(std::string(variable.name()), "env");
}

void add_available_keys(const setting_context& at) {
  for (const auto& use : config_read_at_start(at.subject.object)) {
    const auto* config = at.notes.find({find_type(use.kind), at.found.ns, std::string(use.name), {}, {}});
    if (use.key.empty() || !config || !*config || (*config)->empty()) continue;
    std::set<std::string_view> keys;
    for (const auto& [key, value] : api::string_map(api::find((*config)->front(), {"data"})))
      keys.insert(key);
    if (!keys.contains(use.key)) at.add(name_of((*config)->front()) + " has the keys", text::join(keys, ", "));
  }
}

} // namespace

void add_node_selection(const setting_context& at, corev1::pod_spec spec) {
  at.add("it has", quote_fields(spec, {"nodeSelector"}));
  for (const auto& [key, value] : spec.node_selector())
    add_node_labels(at, key);
  const auto required = spec.affinity().node_affinity().required_during_scheduling_ignored_during_execution();
  at.add("its nodeAffinity requires", quote_fields(required, {"nodeSelectorTerms"}));
  for (const auto term : required.node_selector_terms())
    for (const auto rule : term.match_expressions())
      add_node_labels(at, rule.key());
}

void add_pod_settings(const setting_context& at) {
  const corev1::pod pod = at.subject.object;
  const auto &code = at.found.code, &detail = at.found.detail;
  if (code == codes::unschedulable) add_scheduling_settings(at, pod.spec());
  if (code == codes::create_container_config_error) add_available_keys(at);
  if (code == codes::scheduling_gated) at.add("it has", quote_fields(pod.spec(), {"schedulingGates"}));
  if (code == codes::deadline_exceeded) at.add("it has", quote_fields(pod.spec(), {"activeDeadlineSeconds"}));
  if (detail == details::out_of_memory || detail == causes::insufficient.id)
    at.add("a LimitRange applied defaults:", pod.annotations()["kubernetes.io/limit-ranger"]);
  for (const auto container : api::init_and_regular_containers(pod.spec())) {
    if (at.found.log && at.found.log.value().container != container.name()) continue;
    if (code == codes::unhealthy || code == codes::killed_by_probe) {
      add_probe_settings(at, container);
      add_cpu_limit(at, container);
    }
    if (code == codes::containers_not_ready)
      for (const auto probe : {container.startup_probe(), container.readiness_probe()})
        at.add(fmt::format("a probe of container {} has", container.name()),
               quote_fields(probe, {"initialDelaySeconds", "periodSeconds", "successThreshold"}));
    if (code == codes::terminating && container.lifecycle().pre_stop())
      at.add("it waits for the preStop hook of container", container.name());
    if (code == codes::init_container_running) add_init_settings(at, container);
    if (detail == causes::image_pull.id && container.image_pull_policy() == "Always")
      at.add("imagePullPolicy: Always ignores a local copy of", container.image());
    if (detail == details::wrong_command || detail.starts_with("Exited")) add_command_settings(at, container);
    if (detail == details::exited_with_error || detail.starts_with(details::logged) || code == codes::repeated_errors ||
        code == codes::not_found)
      add_shadowed_variables(at, container);
    if (detail == details::out_of_memory || detail == details::wrong_command || code.starts_with("Failed") ||
        code.ends_with("ContainerError"))
      add_memory_settings(at, container);
  }
}

} // namespace troupe::policies::inspection
