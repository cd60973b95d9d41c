#include "policies/cluster/k3s/settings.hpp"
#include "policies/api/cli/failure.hpp"
#include <algorithm>
#include <map>
#include <span>
#include <utility>

namespace troupe::policies::k3s {

namespace {

/// `names` is separated by spaces. A name that ends with "*" is a prefix.
bool is_among(std::string_view name, std::string_view names) {
  return std::ranges::any_of(kubectl::split(names, ' '), [&](const std::string& each) {
    return each.ends_with('*') ? name.starts_with(each.substr(0, each.size() - 1)) : name == each;
  });
}

using name_row = std::pair<std::string_view, std::string_view>;

constexpr std::string_view same_names = "tls-san cluster-cidr service-cidr cluster-domain node-ip node-label "
                                        "node-taint node-external-ip image-credential-provider-* "
                                        "service-node-port-range";
constexpr name_row renamed_settings[] = {
    {"flannel-iface", "node-interface"},    {"https-listen-port", "api-port"},
    {"bind-address", "api-address"},        {"etcd-snapshot-retention", "backup-retention"},
    {"etcd-s3-region", "backup-s3-region"}, {"etcd-s3-endpoint-ca", "backup-s3-ca-file"},
};
constexpr name_row renamed_arguments[] = {{"node-labels", "node-label"},
                                          {"register-with-taints", "node-taint"},
                                          {"hostname-override", "node-name"},
                                          {"service-cluster-ip-range", "service-cidr"}};
/// Other components have arguments, such as the data-dir of etcd, that only share the name of a setting.
constexpr std::string_view translated_components = "kubelet-arg kube-apiserver-arg kube-controller-*";
/// k3s ignores all other variables that start with K3S_.
constexpr std::string_view settings_with_variables =
    "config debug data-dir write-kubeconfig* token token-file agent-token* server cluster-init cluster-reset "
    "cluster-secret datastore-* node-name system-default-registry resolv-conf vpn-auth* selinux lb-server-port";
/// The fields of a KubeletConfiguration that have an equivalent.
constexpr name_row kubelet_fields[] = {
    {"allowedUnsafeSysctls", "allowed-unsafe-sysctls"},
    {"containerLogMaxFiles", "container-log-max-files"},
    {"containerLogMaxSize", "container-log-max-size"},
    {"evictionHard", "eviction-hard"},
    {"imageGCHighThresholdPercent", "image-gc-high-threshold"},
    {"imageGCLowThresholdPercent", "image-gc-low-threshold"},
    {"kubeReserved", "kube-reserved"},
    {"maxParallelImagePulls", "max-parallel-image-pulls"},
    {"maxPods", "max-pods"},
    {"memorySwap", "swap-behavior"},
    {"shutdownGracePeriod", "shutdown-grace-period"},
    {"shutdownGracePeriodCriticalPods", "shutdown-grace-period-critical-pods"},
    {"staticPodPath", "pod-manifest-path"},
    {"systemReserved", "system-reserved"},
};
constexpr name_row argument_notes[] = {
    {"bind-address address metrics-bind-address listen-metrics-urls",
     "the API server and the kubelet serve the metrics of all components at /metrics"},
    {"feature-gates featureGates runtime-config", "Troupe has no feature gates, and serves a fixed set of APIs"},
    {"anonymous-auth", "requests without credentials always run as system:anonymous, which RBAC restricts"},
    {"pod-eviction-timeout", "set default-not-ready-toleration-seconds and default-unreachable-toleration-seconds"},
    {"node-monitor-period node-status-update-frequency", "to detect failures sooner, set node-monitor-grace-period"},
    {"terminated-pod-gc-threshold", "the threshold is always 12500 pods"},
    {"node-cidr-mask-size*", "each node gets a /24 or a /64"},
    {"eviction-soft* evictionSoft* eviction-minimum-reclaim eviction-max-pod-grace-period", "set eviction-hard"},
    {"serialize-image-pulls serializeImagePulls registry-qps registry-burst", "set max-parallel-image-pulls"},
    {"fail-swap-on failSwapOn", "to let pods use swap, set swap-behavior"},
    {"seccomp-default seccompDefault", "profile: hardened includes this"},
    {"proxy-mode ipvs-*", "the built-in proxy uses nftables; disable: proxy replaces it"},
    {"nodeport-addresses", "node ports are open on all addresses of a node; restrict them with a firewall"},
    {"encryption-provider-config*", "a new cluster encrypts Secrets by default; see 'troupe store encryption'"},
    {"quota-backend-bytes", "set storage-quota"},
    {"heartbeat-interval election-timeout", "on a slow network, raise link-silence-ms"},
};
constexpr name_row boolean_settings[] = {
    {"debug", "log-level=debug"},
    {"disable-kube-proxy", "disable=proxy"},
    {"no-flannel", "disable=network"},
    {"disable-network-policy", "disable-network-policy=true"},
    {"disable-scheduler", "disable=scheduler"},
    {"disable-agent", "components=control-plane"},
    {"etcd-disable-snapshots", "backup-interval=0"},
};
constexpr name_row flannel_backends[] = {{"none", "disable=network"},
                                         {"vxlan", "network=vxlan"},
                                         {"host-gw", "network=auto"},
                                         {"wireguard* ipsec", "network=wireguard"}};
constexpr name_row setting_notes[] = {
    {"write-kubeconfig*",
     "the admin kubeconfig stays private; set kubeconfig to a user's file to add the context there"},
    {"server token token-file agent-token* cluster-secret",
     "to join a cluster, set join-file to a file with the output of 'troupe token create'; on a server, also set "
     "roles: control-plane,worker"},
    {"config", "pass that file to --k3s-config"},
    {"cluster-init", "not needed: every cluster can add control-plane nodes"},
    {"cluster-reset*", "see 'troupe store --help'"},
    {"data-dir", "Troupe needs its own directory; set data-dir to a new one if /var/lib/troupe is too small"},
    {"default-local-storage-path", "set the parameter \"directory\" of a StorageClass"},
    {"private-registry disable-default-registry-endpoint system-default-registry",
     "set registry-hosts-dir and registry-auth-file, which 'troupe import' creates from registries.yaml"},
    {"advertise-address", "set node-ip, or api-vip for a shared address"},
    {"advertise-port supervisor-port apiserver-port", "set api-port"},
    {"apiserver-bind-address", "set api-address"},
    {"prefer-bundled-bin", "not needed: a release prefers its bundled programs, unless you set prefer-programs"},
    {"embedded-registry", "nodes do not share images; use a registry mirror, or 'troupe image load'"},
    {"cluster-dns", "the DNS address follows from service-cidr"},
    {"resolv-conf", "set upstreamNameservers in the ConfigMap kube-dns"},
    {"etcd-snapshot-schedule-cron", "set backup-interval to a duration, such as 6h"},
    {"etcd-snapshot-dir", "set backup-dir to a directory that k3s does not use"},
    {"etcd-s3-skip-ssl-verify", "set backup-s3-ca-file to the certificate of the server's CA"},
    {"etcd-s3*", "set backup-s3-url to https://ENDPOINT/BUCKET/FOLDER, and put the keys in backup-s3-credentials-file"},
    {"etcd-expose-metrics supervisor-metrics", "the API server serves the metrics at /metrics"},
    {"datastore-* etcd-*", "Troupe uses its built-in store, which has no such setting"},
    {"disable-apiserver disable-controller-manager disable-etcd", "set components to those that the host should run"},
    {"disable-cloud-controller", "set cloud-provider: external if you run a cloud controller manager"},
    {"disable-helm-controller", "Helm runs only if a HelmChart exists"},
    {"helm-job-image", "put the image in spec.jobImage of each HelmChart"},
    {"docker", "set runtime to the socket of a CRI runtime, or use the embedded runtime"},
    {"default-runtime", "set runtime-handlers, and name a RuntimeClass in each pod"},
    {"flannel-external-ip", "set network: wireguard and node-external-ip"},
    {"flannel-*", "the built-in network replaces Flannel; set network to auto, vxlan or wireguard"},
    {"vpn-auth*", "start the VPN yourself, and set node-interface to its interface"},
    {"with-node-id", "set node-name to a unique name"},
    {"v vmodule log alsologtostderr", "set log-level"},
    {"secrets-encryption*", "a new cluster encrypts Secrets by default; see 'troupe store encryption'"},
    {"selinux protect-kernel-defaults rootless snapshotter pause-image disable-selinux disable-apiserver-lb "
     "egress-selector-mode servicelb-namespace lb-server-port tls-san-security enable-pprof "
     "image-service-endpoint nonroot-devices node-internal-dns node-external-dns airgap-extra-registry",
     "Troupe has no equivalent"},
};

std::string row_for(std::string_view name, std::span<const name_row> rows) {
  const auto found = std::ranges::find_if(rows, [&](const auto& row) { return is_among(name, row.first); });
  return found == rows.end() ? std::string() : std::string(found->second);
}

words values_of(view value) {
  if (value.value().is_array()) return value.texts();
  return value ? words(1, value.text()) : words();
}

translation from_assignment(const std::string& source, const std::string& assignment) {
  const auto [setting, value] = kubectl::cut(assignment, "=");
  return {source, setting, value};
}

/// Returns the name and the value. As in k3s, an argument without a value is true.
std::pair<std::string, std::string> split_argument(std::string argument) {
  argument.erase(0, argument.find_first_not_of('-'));
  auto [name, value] = kubectl::cut(argument, "=");
  return {kubectl::replace_all(name, "_", "-"), kubectl::has(argument, "=") ? value : "true"};
}

translation translate_argument(const std::string& list, const std::string& argument, const words& known) {
  const auto [name, value] = split_argument(argument);
  const auto source = fmt::format("{} {}", list, name);
  const auto setting = kubectl::or_else(row_for(name, renamed_arguments), name);
  if (list == "kubelet-arg" && is_among(name, "config config-dir"))
    return {.source = source, .note = "this KubeletConfiguration was not read; run 'troupe import' on its host"};
  if (list == "kube-apiserver-arg" && name == "bind-address") return {.source = source, .note = "set api-address"};
  if (name == "node-ip" && is_among(value, "0.0.0.0 ::"))
    return {.source = source, .note = "the node chooses its addresses, unless you set node-ip"};
  if (name == "audit-log-path" && kubectl::has(value, "/rancher/k3s/"))
    return {source, name, "/var/log/troupe-audit.log"};
  if (is_among(list, translated_components) && !is_among(name, "config kubeconfig") &&
      kubectl::contains(known, setting))
    return {source, setting, setting == "node-name" ? kubectl::lower(value) : value};
  const auto note = row_for(name, is_among(name, "v vmodule resolv-conf cluster-dns advertise-address")
                                      ? std::span<const name_row>(setting_notes)
                                      : std::span<const name_row>(argument_notes));
  return {.source = source, .note = kubectl::or_else(note, "Troupe has no equivalent")};
}

std::string kubelet_field_value(const std::string& field, view value) {
  if (field == "memorySwap") return value["swapBehavior"].text("NoSwap");
  if (!value.value().is_object()) return kubectl::join(values_of(value), ",");
  return kubectl::replace_all(kubectl::pairs_text(value), "=", field == "evictionHard" ? "<" : "=");
}

translation translate_disabled(const std::string& name) {
  if (is_among(name, "coredns traefik servicelb local-storage metrics-server")) return {"disable", "disable", name};
  return {.source = "disable " + name, .note = "Troupe has no such add-on"};
}

translation translate_value(const std::string& name, view value) {
  const auto joined = kubectl::join(values_of(value), ",");
  if (name == "node-name") return {name, name, kubectl::lower(joined)};
  if (is_among(name, same_names)) return {name, name, joined};
  if (const auto setting = row_for(name, renamed_settings); !setting.empty()) return {name, setting, joined};
  if (const auto assignment = row_for(name, boolean_settings); !assignment.empty())
    return is_true(value) ? from_assignment(name, assignment) : translation{.source = name, .note = "it is not true"};
  if (const auto assignment = row_for(joined, flannel_backends); name == "flannel-backend" && !assignment.empty())
    return from_assignment(name, assignment);
  if (name == "container-runtime-endpoint")
    return {name, "runtime", joined.starts_with('/') ? "unix://" + joined : joined};
  return {.source = name, .note = row_for(name, setting_notes)};
}

} // namespace

bool is_true(view value) { return is_among(kubectl::lower(value.text()), "true yes on y t 1"); }

void merge_config(json::object& merged, const json::object& file) {
  for (const auto& each : file) {
    const std::string key = each.key();
    if (!key.ends_with('+')) {
      merged[key] = each.value();
      continue;
    }
    auto& target = merged[key.substr(0, key.size() - 1)];
    auto values = values_of(target);
    std::ranges::copy(values_of(each.value()), std::back_inserter(values));
    target = kubectl::array_of(values);
  }
}

translation translate_kubelet_field(const std::string& field, view value) {
  return {field, row_for(field, kubelet_fields), kubelet_field_value(field, value)};
}

void expand_kubelet_config(json::object& config, const kubelet_config_reader& read) {
  if (!config.contains("kubelet-arg")) return;
  auto arguments = values_of(config.at("kubelet-arg"));
  json::object fields;
  for (const std::string_view flag : {"config", "config-dir"})
    std::erase_if(arguments, [&](const std::string& each) {
      const auto [name, path] = split_argument(each);
      const auto found = name == flag ? read(path) : std::nullopt;
      if (found) merge_config(fields, *found);
      return found.has_value();
    });
  for (const auto& each : fields) {
    const std::string field = each.key();
    const auto translated = translate_kubelet_field(field, each.value());
    const auto name = kubectl::or_else(translated.setting, field);
    const auto overrides = [&](const std::string& argument) { return split_argument(argument).first == name; };
    if (!is_among(field, "apiVersion kind") && std::ranges::none_of(arguments, overrides))
      arguments.push_back(fmt::format("{}={}", name, translated.value));
  }
  config["kubelet-arg"] = kubectl::array_of(arguments);
}

std::vector<translation> translate_setting(const std::string& name, view value, const words& known) {
  std::vector<translation> out;
  if (is_among(name, "kube* etcd-arg helm-controller-arg") && name.ends_with("-arg")) {
    for (const auto& each : values_of(value))
      out.push_back(translate_argument(name, each, known));
  } else if (is_among(name, "disable no-deploy")) {
    for (const auto& each : kubectl::split(kubectl::join(values_of(value), ","), ','))
      out.push_back(translate_disabled(kubectl::trim(each)));
  } else if (auto one = translate_value(name, value); !one.setting.empty() || !one.note.empty()) {
    out.push_back(std::move(one));
  }
  return out;
}

std::vector<translation> translate_config(const json::object& config, const words& known) {
  std::vector<translation> out;
  for (const auto& each : config) {
    const std::string name = each.key();
    const auto found = translate_setting(name, each.value(), known);
    if (kubectl::join(values_of(each.value()), "").empty())
      out.push_back({.source = name, .note = "it has no value"});
    else if (found.empty())
      out.push_back({.source = name, .note = "this is not a known setting of k3s"});
    else
      out.insert(out.end(), found.begin(), found.end());
  }
  // NetworkPolicies and lists of trusted proxies often name these CIDRs. A joining node gets them from the cluster.
  for (const auto* assignment : {"cluster-cidr=10.42.0.0/16", "service-cidr=10.43.0.0/16"}) {
    auto added = from_assignment("(default of k3s)", assignment);
    if (!config.contains("server") && !settings_of(out).contains(added.setting)) out.push_back(std::move(added));
  }
  return out;
}

std::optional<s3_destination> take_s3_destination(json::object& config) {
  const json::value original = config;
  const auto get = [&](const std::string& suffix) { return view(original).member("etcd-s3" + suffix); };
  if (!is_true(get("")) || get("-bucket") == "" || get("-access-key") == "" || get("-secret-key") == "")
    return std::nullopt;
  // A folder of its own keeps the snapshots of k3s and Troupe's backups apart.
  auto path =
      kubectl::split(fmt::format("{}/{}/{}/troupe",
                                 get("-endpoint")
                                     .text(get("-region") == "" ? "s3.amazonaws.com"
                                                                : fmt::format("s3.{}.amazonaws.com", get("-region"))),
                                 get("-bucket"), get("-folder")),
                     '/');
  std::erase(path, "");
  for (const auto* suffix : {"", "-endpoint", "-bucket", "-folder", "-insecure", "-access-key", "-secret-key"})
    config.erase(fmt::format("etcd-s3{}", suffix));
  return s3_destination{fmt::format("{}://{}", is_true(get("-insecure")) ? "http" : "https", kubectl::join(path, "/")),
                        fmt::format("[default]\naws_access_key_id = {}\naws_secret_access_key = {}\n",
                                    get("-access-key"), get("-secret-key"))};
}

json::object settings_of(const std::vector<translation>& all) {
  json::object out;
  for (const auto& each : all) {
    if (each.setting.empty()) continue;
    auto& value = out[each.setting];
    const bool appends = value.is_string() && is_among(each.setting, "disable node-label node-taint system-reserved "
                                                                     "kube-reserved eviction-hard oidc-required-claim "
                                                                     "allowed-unsafe-sysctls enable-admission-plugins");
    value = appends ? fmt::format("{},{}", view(value), each.value) : each.value;
  }
  return out;
}

std::string equivalent_of(const std::string& name, view value, const words& known) {
  words parts;
  for (const auto& each : translate_setting(name, value, known)) {
    if (each.setting.empty())
      parts.push_back(each.source == name ? each.note : fmt::format("{}: {}", each.source, each.note));
    else
      parts.push_back(fmt::format("write \"{}: {}\"", each.setting, each.value));
  }
  return kubectl::join(parts, "; ");
}

namespace {

/// Unlike in a shell, a backslash also escapes inside single quotes.
words unit_words(std::string_view line) {
  words out;
  char open_quote = 0;
  bool in_word = false;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (open_quote == 0 && (c == ' ' || c == '\t')) {
      in_word = false;
      continue;
    }
    if (!std::exchange(in_word, true)) out.emplace_back();
    if (c == open_quote)
      open_quote = 0;
    else if (open_quote == 0 && (c == '\'' || c == '"'))
      open_quote = c;
    else
      out.back() += c == '\\' && i + 1 < line.size() ? line[++i] : c;
  }
  return out;
}

/// Joins continued lines and drops comments.
std::vector<std::pair<std::string, std::string>> unit_assignments(const std::string& content) {
  std::vector<std::pair<std::string, std::string>> out;
  std::string joined;
  for (const auto& raw : kubectl::split(content + "\n\n", '\n')) {
    const auto line = kubectl::trim(raw);
    if (line.starts_with('#') || line.starts_with(';')) continue;
    joined += line;
    if (line.ends_with('\\')) {
      joined.back() = ' ';
      continue;
    }
    const auto [key, value] = kubectl::cut(joined, "=");
    if (kubectl::has(joined, "=")) out.emplace_back(kubectl::trim(key), value);
    joined.clear();
  }
  return out;
}

std::string long_setting_name(const std::string& name) {
  static const std::map<std::string, std::string> aliases{{"c", "config"},
                                                          {"config-file", "config"},
                                                          {"d", "data-dir"},
                                                          {"i", "node-ip"},
                                                          {"l", "log"},
                                                          {"kubeconfig-group", "write-kubeconfig-group"},
                                                          {"o", "write-kubeconfig"},
                                                          {"s", "server"},
                                                          {"t", "token"},
                                                          {"url", "server"},
                                                          {"kubeconfig-mode", "write-kubeconfig-mode"},
                                                          {"kubeconfig-output", "write-kubeconfig"}};
  return aliases.contains(name) ? aliases.at(name) : name;
}

void merge_flags(json::object& config, const words& command, std::vector<translation>& skipped) {
  const words lists{"disable", "no-deploy", "tls-san", "node-label", "node-taint"};
  const words per_family{"node-ip", "node-external-ip", "cluster-cidr", "service-cidr"};
  auto word = std::ranges::find_if(command, [](const auto& each) { return each == "server" || each == "agent"; });
  if (word == command.end()) kubectl::fail("its ExecStart does not run 'k3s server' or 'k3s agent'");
  words seen;
  while (++word != command.end()) {
    if (!word->starts_with('-')) {
      skipped.push_back({.source = fmt::format("ExecStart argument {}", word - command.begin()),
                         .note = "it is not a flag, and variables are not expanded"});
      continue;
    }
    auto [name, value] = kubectl::cut(*word, "=");
    name = long_setting_name(name.erase(0, name.find_first_not_of('-')));
    if (!kubectl::has(*word, "=")) value = word + 1 == command.end() || word[1].starts_with('-') ? "true" : *++word;
    if (value == "true" && name.ends_with("-arg") && word + 1 != command.end()) value = *++word;
    if (value.starts_with('$') || kubectl::has(value, "${")) {
      skipped.push_back({.source = name, .note = "variables in ExecStart are not expanded"});
      continue;
    }
    const bool extends = name.ends_with("-arg") || kubectl::contains(lists, name) ||
                         (kubectl::contains(per_family, name) && kubectl::contains(seen, name));
    merge_config(config, json::object{{extends ? name + "+" : name, kubectl::replace_all(value, "%%", "%")}});
    seen.push_back(name);
  }
}

} // namespace

words environment_files(const std::string& unit, const std::string& name) {
  words out;
  for (const auto& [key, value] : unit_assignments(unit)) {
    if (key != "EnvironmentFile") continue;
    const auto path = kubectl::replace_all(kubectl::trim(value), "%N", name);
    if (path.empty())
      out.clear();
    else
      out.push_back(path.substr(path.starts_with('-') ? 1 : 0));
  }
  return out;
}

std::vector<translation> merge_service(json::object& config, const std::string& unit,
                                       const std::string& environment_file) {
  words command;
  std::map<std::string, std::string> variables;
  for (const auto& [key, value] : unit_assignments(unit)) {
    if (key == "ExecStart") command = unit_words(value);
    for (const auto& each : key == "Environment" ? unit_words(value) : words())
      variables[kubectl::cut(each, "=").first] = kubectl::cut(each, "=").second;
  }
  for (const auto& [key, value] : unit_assignments(environment_file))
    variables[key] = kubectl::join(unit_words(value), " ");
  std::vector<translation> skipped;
  merge_flags(config, command, skipped);
  for (const auto& [key, value] : variables) {
    if (value.empty()) continue;
    const auto name =
        key.starts_with("K3S_") ? long_setting_name(kubectl::replace_all(kubectl::lower(key.substr(4)), "_", "-")) : "";
    if (is_among(name, settings_with_variables))
      config.emplace(name, value);
    else if (!name.empty())
      skipped.push_back({.source = key, .note = "no documented option of k3s reads this variable"});
    else if (key == "TZ" && !value.starts_with(':') && !value.starts_with('/'))
      skipped.push_back({key, "time-zone", value});
    else if (key == "AWS_ACCESS_KEY_ID" || key == "AWS_SECRET_ACCESS_KEY")
      config.emplace(key == "AWS_ACCESS_KEY_ID" ? "etcd-s3-access-key" : "etcd-s3-secret-key", value);
    else
      skipped.push_back({.source = key, .note = "if Troupe needs this variable, add it to /etc/default/troupe"});
  }
  return skipped;
}

} // namespace troupe::policies::k3s
