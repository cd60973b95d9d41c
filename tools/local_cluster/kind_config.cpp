#include "tools/local_cluster/kind_config.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/cluster/k3s/registries.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/runtime/interface/registry_hosts.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include "tools/local_cluster/spec.hpp"
#include "tools/troupe/settings.hpp"
#include <fmt/format.h>
#include <optional>
#include <string>
#include <vector>

namespace troupe::tools::local_cluster {

namespace {

/// The flags that correspond to one document in kind's `kubeadmConfigPatches`.
struct kubeadm_patch {
  std::string kind{};
  std::vector<std::string> cluster_flags{}, node_flags{};
  std::optional<std::vector<std::string>> taints{}; ///< Replaces the default taints.
  std::vector<std::string> other_fields{};          ///< The paths of all fields that have no flag
};

struct patch_rule {
  std::string_view field, setting;
};

constexpr patch_rule patch_rules[] = {{"apiServer.certSANs", "tls-san"},
                                      {"networking.dnsDomain", "cluster-domain"},
                                      {"networking.podSubnet", "cluster-cidr"},
                                      {"networking.serviceSubnet", "service-cidr"},
                                      {"nodeRegistration.kubeletExtraArgs.node-labels", "node-label"},
                                      {"nodeRegistration.kubeletExtraArgs.register-with-taints", "node-taint"}};

/// Troupe's settings of these names mean something else, or a local cluster does not let one component set them.
constexpr std::string_view unrelated_settings[] = {"config", "kubeconfig", "node-ip", "cluster-domain"};

/// Most settings have the name of the component's argument.
std::string setting_for(const std::string& field) {
  for (const auto& rule : patch_rules)
    if (rule.field == field) return std::string(rule.setting);
  std::string name;
  for (const std::string_view prefix : {"nodeRegistration.kubeletExtraArgs.", "apiServer.extraArgs.",
                                        "controllerManager.extraArgs.", "scheduler.extraArgs."})
    if (field.starts_with(prefix)) name = field.substr(prefix.size());
  static const auto known = node_setting_names();
  return std::ranges::count(known, name) > 0 && std::ranges::count(unrelated_settings, name) == 0 ? name : "";
}

void add_patch_flag(kubeadm_patch& out, const std::string& field, const std::string& setting, std::string_view value) {
  const auto report = [&](const std::string& entry) {
    if (std::ranges::count(out.other_fields, entry) == 0) out.other_fields.push_back(entry);
  };
  if (setting.empty()) return report(field);
  if (value.empty()) return;
  // A path may exist only on the node.
  if (!value.starts_with('/'))
    if (const auto valid = check_node_setting(setting, std::string(value)); !valid)
      return report(fmt::format("{} ({})", field, valid.error()));
  const bool is_for_node = out.kind == "KubeletConfiguration" || field.starts_with("nodeRegistration.");
  (is_for_node ? out.node_flags : out.cluster_flags).push_back(fmt::format("--{}={}", setting, value));
}

std::string scalar_text(const api::json::value& value) {
  return value.is_string() ? std::string(value.get_string()) : api::json::serialize(value);
}

void translate_field(kubeadm_patch& out, const std::string& field, const api::json::value& value) {
  if (value.is_null() || field == "kind" || field == "apiVersion" || field == "metadata") return;
  const auto member = [&](std::string_view name) { return api::string_at(value, {name}); };
  const auto child = [&](std::string_view name) {
    return fmt::format("{}{}{}", field, field.empty() ? "" : ".", name);
  };
  if (const auto kubelet = policies::k3s::translate_kubelet_field(field, value);
      out.kind == "KubeletConfiguration" && !kubelet.setting.empty()) {
    add_patch_flag(out, field, kubelet.setting, kubelet.value);
  } else if (value.is_array()) {
    if (field == "nodeRegistration.taints") out.taints.emplace();
    for (const auto& item : value.get_array())
      translate_field(out, field, item);
  } else if (!value.is_object()) {
    add_patch_flag(out, field, setting_for(field), scalar_text(value));
  } else if (field == "nodeRegistration.taints" && out.taints) {
    out.taints->push_back(fmt::format("{}={}:{}", member("key"), member("value"), member("effect")));
  } else if (field.ends_with("Args") && !member("name").empty()) { // kubeadm's v1beta4 has lists instead of maps.
    const auto argument = child(member("name"));
    add_patch_flag(out, argument, setting_for(argument), member("value"));
  } else if (field != "apiServer.extraVolumes") {
    for (const auto& entry : value.get_object())
      translate_field(out, child(entry.key()), entry.value());
  }
}

/// The API server is not in a container, so its flags need the paths that the files have on the node.
std::string with_node_path(const std::string& flag, const api::json::array& volumes) {
  const auto value_at = flag.find('=') + 1;
  for (const auto& volume : volumes) {
    const auto inside = fmt::format("/{}", text::trim(api::string_at(volume, {"mountPath"}), "/"));
    if (is_within(flag.substr(value_at), inside))
      return fmt::format("{}{}{}", flag.substr(0, value_at), api::string_at(volume, {"hostPath"}),
                         flag.substr(value_at + inside.size()));
  }
  return flag;
}

/// Throws a `command_error` if the text is not YAML.
std::vector<kubeadm_patch> read_kubeadm_patches(std::string_view yaml) {
  std::vector<kubeadm_patch> out;
  while (!yaml.empty()) {
    const auto part = yaml.substr(0, yaml.find("\n---", 1));
    yaml.remove_prefix(part.size());
    const auto document = unwrap(policies::documents::document::read(part, {.as_written = true, .lenient = true}));
    auto& patch = out.emplace_back();
    patch.kind = api::string_at(document.value(), {"kind"});
    translate_field(patch, "", document.value());
    for (auto& flag : patch.cluster_flags)
      flag = with_node_path(flag, api::list_at(document.value(), {"apiServer", "extraVolumes"}));
  }
  return out;
}

/// A value of the configuration, which may be missing. Its accessors throw an error with the position in the file.
struct kind_field {
  const policies::documents::document* source;
  std::string_view file;
  const api::json::value* value;
  std::string path;

  [[noreturn]] void reject(std::string_view error, const std::string& advice = "") const {
    const auto message = fmt::format("{} {}", path.empty() ? "the configuration" : path, error);
    throw command_error(source->wrong(path, message, advice).text(file));
  }
  [[nodiscard]] bool is_set() const { return value && !value->is_null() && *value != "null" && *value != "~"; }
  kind_field operator[](std::string_view name) const {
    return {source, file, value ? api::find(*value, {name}) : nullptr,
            fmt::format("{}{}{}", path, path.empty() ? "" : ".", name)};
  }
  [[nodiscard]] std::vector<std::string> keys() const {
    if (!is_set()) return {};
    if (!value->is_object()) reject("must be a mapping");
    std::vector<std::string> out;
    for (const auto& entry : value->get_object())
      out.emplace_back(entry.key());
    return out;
  }
  void allow_only(std::initializer_list<const char*> names) const {
    const std::vector<std::string> known(names.begin(), names.end());
    for (const auto& key : keys())
      if (std::ranges::count(known, key) == 0)
        (*this)[key].reject("is not a field of a kind configuration", policies::documents::advice_for(key, known));
  }
  [[nodiscard]] std::vector<kind_field> items() const {
    if (!is_set()) return {};
    if (!value->is_array()) reject("must be a list");
    std::vector<kind_field> out;
    for (const auto& item : value->get_array())
      out.push_back({source, file, &item, fmt::format("{}[{}]", path, out.size())});
    return out;
  }
  [[nodiscard]] std::string string(const char* otherwise = "") const {
    if (!is_set() || *value == "") return otherwise;
    if (value->is_structured()) reject("must be a single value");
    return scalar_text(*value);
  }
  [[nodiscard]] bool boolean() const {
    if (const auto truth = policies::documents::read_truth(string("false"))) return *truth;
    reject("must be true or false");
  }
  /// Both 0 and -1 select a free port.
  [[nodiscard]] std::uint16_t port() const {
    if (const auto number = text::parse_integer<std::uint16_t>(string() == "-1" ? "0" : string("0"))) return *number;
    reject("must be a port number");
  }
  [[nodiscard]] text::ip_address address(const char* otherwise) const {
    if (const auto ip = text::parse_ip(string(otherwise))) return *ip;
    reject("must be an IP address");
  }
};

constexpr std::string_view only_ipv4 = "local clusters have only IPv4";
constexpr std::string_view no_equivalent = "Troupe has no equivalent";

void skip_field(kind_config& out, const kind_field& field, std::string_view reason) {
  auto line = fmt::format("{}: {}", field.path, reason);
  if (std::ranges::count(out.not_applied, line) == 0) out.not_applied.push_back(std::move(line));
}

void read_subnet(kind_config& out, const kind_field& field, std::string_view flag) {
  const auto list = field.string();
  if (list.empty()) return;
  for (const auto each : text::split(list, ',')) {
    const auto cidr = text::parse_cidr(text::trim(each));
    if (!cidr) field.reject("must be a CIDR, such as 10.244.0.0/16");
    if (cidr->base.v6)
      skip_field(out, field, fmt::format("{} is omitted, because {}", each, only_ipv4));
    else
      out.spec.up_flags.push_back(fmt::format("{}={}/{}", flag, cidr->network().to_string(), cidr->prefix));
  }
}

void read_networking(kind_config& out, const kind_field& networking) {
  networking.allow_only({"ipFamily", "apiServerPort", "apiServerAddress", "podSubnet", "serviceSubnet",
                         "disableDefaultCNI", "kubeProxyMode", "dnsSearch"});
  if (networking["ipFamily"].string("ipv4") != "ipv4") skip_field(out, networking["ipFamily"], only_ipv4);
  out.spec.api_port = networking["apiServerPort"].port();
  if (const auto address = networking["apiServerAddress"].address("127.0.0.1"); address.v6) {
    skip_field(out, networking["apiServerAddress"], only_ipv4);
  } else if (address.to_string() != out.spec.api_address) {
    out.spec.api_address = address.to_string();
    if (!address.unspecified()) out.spec.up_flags.push_back("--tls-san=" + out.spec.api_address);
    skip_field(out, networking["apiServerAddress"],
               "the API listens on this address, but the kubeconfig has 127.0.0.1");
  }
  read_subnet(out, networking["podSubnet"], "--cluster-cidr");
  read_subnet(out, networking["serviceSubnet"], "--service-cidr");
  if (networking["disableDefaultCNI"].boolean()) out.spec.up_flags.emplace_back("--disable=network");
  if (const auto mode = networking["kubeProxyMode"].string("nftables"); mode == "none")
    out.spec.up_flags.emplace_back("--disable=proxy");
  else if (mode != "nftables")
    skip_field(out, networking["kubeProxyMode"], "Services use nftables");
  if (!networking["dnsSearch"].items().empty())
    skip_field(out, networking["dnsSearch"], "nodes have no search domains");
}

void read_port_mapping(kind_config& out, const kind_field& mapping, std::int64_t node) {
  mapping.allow_only({"containerPort", "hostPort", "listenAddress", "protocol"});
  const auto address = mapping["listenAddress"].address("0.0.0.0");
  const published_port port{address.to_string(), mapping["hostPort"].port(), mapping["containerPort"].port(),
                            text::lower(mapping["protocol"].string("TCP")), node};
  if (port.node_port == 0) mapping["containerPort"].reject("is required");
  if (port.protocol == "sctp") return skip_field(out, mapping, "SCTP ports cannot be published");
  if (port.protocol != "tcp" && port.protocol != "udp") mapping["protocol"].reject("must be TCP, UDP or SCTP");
  if (address.v6) return skip_field(out, mapping, only_ipv4);
  if (port.protocol == "udp" && address.loopback())
    return skip_field(out, mapping, "UDP ports cannot be published on a loopback address");
  out.spec.ports.push_back(port);
}

void read_extra_mount(kind_config& out, const kind_field& field, node_options& node) {
  field.allow_only({"hostPath", "containerPath", "readOnly", "selinuxRelabel", "propagation"});
  const auto path_of = [](const kind_field& path) {
    const auto written = path.string();
    if (written.empty()) path.reject("is required");
    return written.substr(0, std::max<std::size_t>(1, written.find_last_not_of('/') + 1));
  };
  extra_mount mount{path_of(field["hostPath"]), path_of(field["containerPath"]), field["readOnly"].boolean()};
  if (!mount.node_path.starts_with('/') || mount.node_path == "/")
    field["containerPath"].reject("must be an absolute path other than /");
  for (const auto* own : {"/run", "/var/run", "/var/log", "/proc", "/sys"})
    if (is_within(mount.host_path, own)) return skip_field(out, field, fmt::format("each node has its own {}", own));
  if (mount.node_path == "/var/lib/kubelet/config.json") {
    mount.node_path = "/run/registry-auth.json";
    node.flags.push_back("--registry-auth-file=" + mount.node_path);
  }
  for (const auto* unused : {"/var/lib/kubelet", "/var/lib/containerd", "/var/lib/etcd", "/var/local-path-provisioner"})
    if (is_within(mount.node_path, unused))
      return skip_field(out, field, fmt::format("nodes use their data directory instead of {}", unused));
  for (const auto* unread : {"/etc/containerd/config.toml", "/etc/kubernetes/manifests", "/etc/kubernetes/pki/ca.crt",
                             "/etc/systemd", "/kind"})
    if (is_within(mount.node_path, unread))
      skip_field(out, field, fmt::format("the path is mounted, but nodes do not read {} by default", unread));
  if (field["selinuxRelabel"].boolean()) skip_field(out, field["selinuxRelabel"], no_equivalent);
  if (field["propagation"].string("None") != "None")
    skip_field(out, field["propagation"], "mounts do not propagate between the machine and a node");
  node.mounts.push_back(std::move(mount));
}

std::vector<kubeadm_patch> patches_in(const kind_field& field) {
  const auto yaml = field.string();
  try {
    return read_kubeadm_patches(yaml);
  } catch (const command_error& error) {
    field.reject(fmt::format("is not valid YAML ({})", error.what()));
  }
}

/// Operations that set a field or append to a list have the same effect as a merge patch.
kubeadm_patch json_patch_in(const kind_field& field) {
  const auto yaml = field["patch"].string();
  const auto document = policies::documents::document::read(yaml, {.as_written = true, .lenient = true});
  if (!document || !document->value().is_array()) field["patch"].reject("must be a list of JSON patch operations");
  kubeadm_patch patch{.kind = field["kind"].string()};
  for (const auto& operation : document->value().get_array()) {
    const auto verb = api::string_at(operation, {"op"}), pointer = api::string_at(operation, {"path"});
    const auto* value = api::find(operation, {"value"});
    if (value && (verb == "add" || verb == "replace") && !pointer.ends_with("/extraVolumes/-") &&
        !pointer.ends_with("/extraVolumes"))
      translate_field(patch, text::replace_all(text::trim(pointer, "/-"), "/", "."), *value);
    else
      patch.other_fields.push_back(fmt::format("{} {}", verb, pointer));
  }
  return patch;
}

/// Applies the patches of `owner`, which is the cluster or a node, to the last node.
void apply_patches(kind_config& out, const kind_field& owner, std::vector<std::string>& taints) {
  const bool is_first = out.spec.node_settings.size() == 1;
  const auto apply = [&](const kind_field& field, const kubeadm_patch& patch) {
    if (patch.kind == (is_first ? "JoinConfiguration" : "InitConfiguration")) {
      if (!owner.path.empty()) skip_field(out, field, fmt::format("as in kind, this node has no {}", patch.kind));
      return;
    }
    merge_flags(out.spec.node_settings.back().flags, patch.node_flags);
    if (is_first || !owner.path.empty()) merge_flags(out.spec.up_flags, patch.cluster_flags);
    if (patch.taints) taints = *patch.taints;
    if (!patch.other_fields.empty())
      skip_field(out, field, fmt::format("{} {}", patch.kind, text::join(patch.other_fields, ", ")));
  };
  for (const auto& field : owner["kubeadmConfigPatches"].items())
    for (const auto& patch : patches_in(field))
      apply(field, patch);
  for (const auto& field : owner["kubeadmConfigPatchesJSON6902"].items())
    apply(field, json_patch_in(field));
}

void read_kind_node(kind_config& out, const kind_field& root, const kind_field& node) {
  node.allow_only({"role", "image", "labels", "extraMounts", "extraPortMappings", "kubeadmConfigPatches",
                   "kubeadmConfigPatchesJSON6902"});
  auto& settings = out.spec.node_settings.emplace_back();
  const auto number = std::ssize(out.spec.node_settings);
  if (!node["image"].string().empty())
    skip_field(out, node["image"], "nodes run this binary, which determines the Kubernetes version");
  for (const auto& key : node["labels"].keys())
    settings.flags.push_back(fmt::format("--node-label={}={}", key, node["labels"][key].string()));
  for (const auto& mapping : node["extraPortMappings"].items())
    read_port_mapping(out, mapping, number);
  for (const auto& mount : node["extraMounts"].items())
    read_extra_mount(out, mount, settings);
  std::vector<std::string> taints;
  if (number <= out.spec.control_planes && out.spec.nodes > out.spec.control_planes)
    taints.emplace_back("node-role.kubernetes.io/control-plane=:NoSchedule");
  apply_patches(out, root, taints);
  apply_patches(out, node, taints);
  for (const auto& taint : taints)
    settings.flags.push_back("--node-taint=" + taint);
}

void read_kind_nodes(kind_config& out, const kind_field& root) {
  auto nodes = root["nodes"].items();
  if (nodes.empty()) nodes.push_back({root.source, root.file, nullptr, "nodes[0]"});
  const auto workers = std::ranges::stable_partition(nodes, [](const kind_field& node) {
    const auto role = node["role"].string("control-plane");
    if (role != "control-plane" && role != "worker") node["role"].reject("must be control-plane or worker");
    return role != "worker";
  });
  out.spec.nodes = std::ssize(nodes);
  out.spec.control_planes = out.spec.nodes - std::ssize(workers);
  if (out.spec.control_planes < 1 || out.spec.control_planes > control_planes_max || out.spec.nodes > nodes_max)
    root["nodes"].reject(
        fmt::format("must have 1 to {} control-plane nodes, and at most {} nodes", control_planes_max, nodes_max));
  for (const auto& node : nodes)
    read_kind_node(out, root, node);
}

/// Only Docker's DNS server knows the names of containers, which have no dot.
bool names_container(std::string_view url) {
  if (const auto scheme = url.find("://"); scheme != std::string_view::npos) url.remove_prefix(scheme + 3);
  return url.substr(0, url.find_first_of(":/")).find_first_of(".[") == std::string_view::npos;
}

/// Adds the mirrors and logins of containerd's `registry` table to `merged`.
void read_registry_table(kind_config& out, const kind_field& registry, api::json::object& merged) {
  const bool mounts_hosts = std::ranges::any_of(out.spec.settings_of(1).mounts, [](const extra_mount& mount) {
    return is_within(mount.node_path, "/etc/containerd/certs.d");
  });
  for (const auto& key : registry.keys()) {
    if (key == "mirrors" || key == "configs") continue;
    if (key != "config_path")
      skip_field(out, registry[key], no_equivalent);
    else if (!mounts_hosts || registry[key].string() != "/etc/containerd/certs.d")
      skip_field(out, registry[key], "use --registry localhost:PORT, or --up-flag=--registry-hosts-dir=DIR");
  }
  for (const auto& host : registry["mirrors"].keys()) {
    // kind's recipe for a local registry has a mirror for localhost:PORT, whose endpoint is the registry's container.
    if (const auto port = parse_registry(host)) {
      out.spec.add_registry(*port);
      continue;
    }
    const auto mirror = registry["mirrors"][host];
    api::ensure_object(merged, {"mirrors"})[host] = *mirror.value;
    for (const auto& url : mirror["endpoint"].items())
      if (names_container(url.string()))
        skip_field(out, url,
                   "nodes cannot resolve the names of Docker containers; publish the registry's port, add "
                   "--registry localhost:PORT, and use http://host.troupe.internal:PORT");
  }
  for (const auto& host : registry["configs"].keys())
    for (const auto& key : registry["configs"][host].keys())
      api::ensure_object(merged, {"configs", host})[key] = *registry["configs"][host][key].value;
}

/// The name of the plugin that has the `registry` table depends on the version of containerd.
void read_containerd_table(kind_config& out, const kind_field& table, api::json::object& registries) {
  for (const auto& key : table.keys()) {
    if (key == "registry")
      read_registry_table(out, table[key], registries);
    else if (table[key].value->is_object())
      read_containerd_table(out, table[key], registries);
    else if (key != "version")
      skip_field(out, table[key], "nodes do not run containerd");
  }
}

void read_containerd_patches(kind_config& out, const kind_field& patches) try {
  api::json::value registries = api::json::object();
  for (const auto& patch : patches.items()) {
    const auto converted = policies::oci::toml_to_json(patch.string());
    if (!converted) patch.reject(fmt::format("is not valid TOML ({})", converted.error()));
    const auto table = api::parse_or_null(*converted);
    read_containerd_table(out, {patch.source, patch.file, &table, patch.path}, registries.get_object());
  }
  // The registries.yaml of k3s has the same structure as containerd's table.
  const auto translated = policies::k3s::translate_registries(registries, false);
  for (const auto& [host, content] : translated.hosts)
    out.spec.data_files[fmt::format("certs.d/{}/hosts.toml", host)] = content;
  if (!translated.auths.empty())
    out.spec.data_files["config.json"] = api::json::serialize(api::json::object{{"auths", translated.auths}});
  for (const auto& each : translated.skipped)
    skip_field(out, patches, fmt::format("{}: {}", each.source, each.note));
} catch (const policies::kubectl::failure& error) {
  patches.reject(fmt::format("is invalid ({})", error.what()));
}

} // namespace

void merge_flags(std::vector<std::string>& flags, const std::vector<std::string>& more) {
  for (const auto& flag : more) {
    const auto name = flag.substr(0, flag.find('=')) + "=";
    const bool adds = name == "--node-label=" || name == "--tls-san=" || name == "--disable=";
    std::erase_if(flags, [&](const std::string& each) { return adds ? each == flag : each.starts_with(name); });
  }
  flags.insert(flags.end(), more.begin(), more.end());
}

kind_config read_kind_config(std::string_view content, const std::string& file) {
  const auto document = policies::documents::document::read(content, {.as_written = true});
  if (!document) throw command_error(document.error().text(file));
  const kind_field root{&*document, file, &document->value(), ""};
  if (root["kind"].string() != "Cluster") root["kind"].reject("must be Cluster");
  if (root["apiVersion"].string() != "kind.x-k8s.io/v1alpha4")
    root["apiVersion"].reject("must be kind.x-k8s.io/v1alpha4");
  root.allow_only({"kind", "apiVersion", "name", "nodes", "networking", "featureGates", "runtimeConfig",
                   "kubeadmConfigPatches", "kubeadmConfigPatchesJSON6902", "containerdConfigPatches",
                   "containerdConfigPatchesJSON6902"});
  kind_config out;
  out.spec.name = root["name"].string("kind");
  read_networking(out, root["networking"]);
  read_kind_nodes(out, root);
  for (const auto* switches : {"featureGates", "runtimeConfig"})
    for (const auto& key : root[switches].keys())
      skip_field(out, root[switches][key], "features and APIs cannot be enabled or disabled");
  read_containerd_patches(out, root["containerdConfigPatches"]);
  for (const auto& patch : root["containerdConfigPatchesJSON6902"].items())
    skip_field(out, patch, "nodes do not run containerd");
  return out;
}

} // namespace troupe::tools::local_cluster
