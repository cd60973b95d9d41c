#include "net/cni/network.hpp"
#include "policies/api/json.hpp"
#include "policies/api/quantity.hpp"
#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <limits>
#include <sstream>

namespace troupe::net::cni {

namespace json = api::json;
namespace fs = std::filesystem;
namespace oci = policies::oci;

namespace {

/// Newest first. Results of older versions have another format and cannot be chained.
constexpr std::array<std::string_view, 5> supported_versions{"1.1.0", "1.0.0", "0.4.0", "0.3.1", "0.3.0"};

std::vector<fs::path> sorted_files(const fs::path& directory) {
  std::vector<fs::path> out;
  std::error_code error, ignored;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    if (at->is_regular_file(ignored)) out.push_back(at->path());
  std::ranges::sort(out);
  return out;
}

error_or<json::object> read_object(const fs::path& file) {
  const std::ifstream in(file);
  if (!in) return failure("the file cannot be read");
  std::ostringstream text;
  text << in.rdbuf();
  auto document = api::parse_or_null(text.str());
  if (!document.is_object()) return failure("not a JSON object");
  return std::move(document.as_object());
}

bool is_network_name(std::string_view name) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.' || c == '-'; };
  return !name.empty() && std::isalnum(static_cast<unsigned char>(name[0])) != 0 &&
         std::ranges::all_of(name, is_allowed);
}

std::string_view select_version(const json::object& document) {
  for (const auto version : supported_versions)
    if (api::string_at(document, {"cniVersion"}) == version || api::has_text(document, {"cniVersions"}, version))
      return version;
  return {};
}

/// A list has its plugins inline, followed by the *.conf files in a directory that is named after the network.
error_or<plugin_chain> plugins_of_list(const json::object& list, const fs::path& directory) {
  plugin_chain out;
  for (const auto& plugin : api::list_at(list, {"plugins"}))
    out.push_back(plugin.is_object() ? plugin.get_object() : json::object{});
  if (api::bool_at(list, {"loadOnlyInlinedPlugins"})) return out;
  for (const auto& file : sorted_files(directory)) {
    if (file.extension() != ".conf") continue;
    auto plugin = read_object(file);
    if (!plugin) return failure(file.string(), plugin.error());
    out.push_back(std::move(*plugin));
  }
  return out;
}

error_or<json::object> bandwidth_args(const oci::sandbox_config& pod) {
  constexpr std::int64_t rate_min = 1'000, rate_max = 1'000'000'000'000'000;
  json::object out;
  for (const std::string direction : {"ingress", "egress"}) {
    const auto found = pod.annotations.find("kubernetes.io/" + direction + "-bandwidth");
    if (found == pod.annotations.end()) continue;
    const auto rate = api::quantity::parse(found->second);
    if (!rate || rate->value() < rate_min || rate->value() > rate_max)
      return failure(
          fmt::format("the annotation {} is \"{}\"; use a quantity between 1k and 1P", found->first, found->second));
    out[direction + "Rate"] = rate->value();
    // The plugin requires a burst, and Kubernetes has no setting for it.
    out[direction + "Burst"] = std::int64_t{std::numeric_limits<std::uint32_t>::max()};
  }
  return out;
}

json::array port_args(const oci::sandbox_config& pod) {
  constexpr std::array<std::string_view, 3> protocols{"tcp", "udp", "sctp"};
  json::array out;
  for (const auto& port : pod.ports) {
    if (port.host_port == 0) continue;
    json::object mapping{{"hostPort", port.host_port},
                         {"containerPort", port.container_port},
                         {"protocol", protocols.at(static_cast<std::size_t>(port.proto))}};
    if (!port.host_ip.empty()) mapping["hostIP"] = port.host_ip;
    out.emplace_back(std::move(mapping));
  }
  return out;
}

} // namespace

bool is_other_network_file(std::string_view name) {
  return name != published_file && (name.ends_with(".conflist") || name.ends_with(".conf") || name.ends_with(".json"));
}

error_or<plugin_chain> load_network_file(const std::string& path) {
  const fs::path file(path);
  const auto document = read_object(file);
  if (!document) return tl::make_unexpected(document.error());
  const auto name = api::string_at(*document, {"name"}), version = select_version(*document);
  if (!is_network_name(name)) return failure("the network's \"name\" is missing or invalid");
  if (version.empty()) return failure("\"cniVersion\" must be between 0.3.0 and 1.1.0");
  auto chain = file.extension() == ".conflist" ? plugins_of_list(*document, file.parent_path() / name)
                                               : plugin_chain(1, *document);
  if (!chain) return chain;
  if (chain->empty()) return failure("the list has no plugins");
  for (auto& plugin : *chain) {
    const auto type = api::string_at(plugin, {"type"});
    if (type.empty() || type.find('/') != type.npos)
      return failure("a plugin's \"type\" is missing or is not a file name");
    plugin["name"] = name;
    plugin["cniVersion"] = version;
  }
  return chain;
}

error_or<plugin_chain> load_network(const std::string& directory) {
  std::string skipped;
  for (const auto& file : sorted_files(directory)) {
    if (!is_other_network_file(file.filename().string())) continue;
    auto chain = load_network_file(file);
    if (chain) return chain;
    skipped += fmt::format("; {}: {}", file.filename().string(), chain.error());
  }
  return failure(fmt::format("no {}CNI configuration in {}{}", skipped.empty() ? "" : "valid ", directory, skipped));
}

error_or<json::object> capability_args(const oci::sandbox_config& pod, std::string_view cgroup) {
  auto bandwidth = bandwidth_args(pod);
  if (!bandwidth) return bandwidth;
  const auto list = [](const std::vector<std::string>& items) { return json::array(items.begin(), items.end()); };
  json::object out, dns, annotations;
  if (!bandwidth->empty()) out["bandwidth"] = std::move(*bandwidth);
  if (auto ports = port_args(pod); !ports.empty()) out["portMappings"] = std::move(ports);
  dns["servers"] = list(pod.dns.servers);
  dns["searches"] = list(pod.dns.searches);
  dns["options"] = list(pod.dns.options);
  out["dns"] = std::move(dns);
  for (const auto& [key, value] : pod.annotations)
    annotations[key] = value;
  out["io.kubernetes.cri.pod-annotations"] = std::move(annotations);
  out["cgroupPath"] = cgroup;
  return out;
}

void apply_capabilities(plugin_chain& chain, const json::object& args) {
  for (auto& plugin : chain) {
    json::object declared;
    for (const auto& arg : args)
      if (api::bool_at(plugin, {"capabilities", arg.key()})) declared[arg.key()] = arg.value();
    if (!declared.empty()) plugin["runtimeConfig"] = std::move(declared);
  }
}

std::string pod_args(const oci::sandbox_config& pod, std::string_view sandbox_id) {
  return fmt::format(
      "IgnoreUnknown=1;K8S_POD_NAMESPACE={};K8S_POD_NAME={};K8S_POD_INFRA_CONTAINER_ID={};K8S_POD_UID={}", pod.ns,
      pod.name, sandbox_id, pod.uid);
}

std::vector<std::string> interface_addresses(const json::object& result, std::string_view name) {
  std::vector<std::string> out;
  const auto *ips = api::array_at(result, {"ips"}), *interfaces = api::array_at(result, {"interfaces"});
  if (!ips) return out;
  for (const auto& ip : *ips) {
    // An address without an interface belongs to the one that the runtime requested.
    const auto index = api::int_at(ip, {"interface"}, -1);
    if (interfaces && index >= 0 && index < std::ssize(*interfaces) &&
        api::string_at((*interfaces)[static_cast<std::size_t>(index)], {"name"}) != name)
      continue;
    const auto address = api::string_at(ip, {"address"});
    if (!address.empty()) out.emplace_back(address.substr(0, address.find('/')));
  }
  std::ranges::stable_partition(out, [](const std::string& address) { return address.find(':') == address.npos; });
  return out;
}

using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

constexpr std::chrono::seconds cni_version_timeout{2};

milliseconds time_until(steady_clock::time_point deadline) {
  return std::chrono::ceil<milliseconds>(deadline - steady_clock::now());
}

/// Some plugins report an error for a resource that is already gone. containerd ignores the same messages.
bool is_already_deleted(std::string_view error, const attachment& to) {
  return error.find("not found") != error.npos ||
         (to.netns.empty() && error.find("no such file or directory") != error.npos);
}

/// Returns false only if the plugin lists its versions and `version` is not among them.
bool may_support(const plugins& binaries, const json::object& config, std::string_view version) {
  const auto info = api::parse_or_null(binaries.call("VERSION", {}, config, cni_version_timeout).value_or(""));
  const auto* versions = api::array_at(info, {"supportedVersions"});
  return !versions || std::ranges::any_of(*versions, [&](const json::value& each) {
    return each.is_string() && each.get_string() == version;
  });
}

} // namespace

error_or<result> add_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                           milliseconds timeout) {
  const auto deadline = steady_clock::now() + timeout;
  result out;
  for (auto config : chain) {
    if (!out.document.empty()) config["prevResult"] = out.document;
    const auto output = binaries.call("ADD", to, config, time_until(deadline));
    if (!output) return tl::make_unexpected(output.error());
    auto parsed = api::parse_or_null(*output);
    if (!parsed.is_object())
      return failure(
          fmt::format("plugin type=\"{}\" failed: its result is not a JSON object", api::string_at(config, {"type"})));
    out.document = std::move(parsed.as_object());
    if (api::string_at(out.document, {"cniVersion"}).empty())
      out.document["cniVersion"] = api::string_at(config, {"cniVersion"});
  }
  out.ips = interface_addresses(out.document, to.interface);
  if (out.ips.empty()) return failure("the plugins assigned no IP address to " + to.interface);
  return out;
}

error_or<> delete_chain(const plugins& binaries, const plugin_chain& chain, const attachment& to,
                        const json::object& added, milliseconds timeout) {
  error_or<> out;
  const auto deadline = steady_clock::now() + timeout;
  for (auto remaining = std::ssize(chain); remaining > 0; --remaining) {
    auto config = chain[static_cast<std::size_t>(remaining - 1)];
    if (!added.empty() && !api::string_at(config, {"cniVersion"}).starts_with("0.3.")) config["prevResult"] = added;
    // A plugin that hangs must leave time for those after it.
    const auto done = binaries.call("DEL", to, config, time_until(deadline) / remaining);
    if (!done && out && !is_already_deleted(done.error().message(), to)) out = tl::make_unexpected(done.error());
  }
  return out;
}

error_or<> chain_status(const plugins& binaries, const plugin_chain& chain, milliseconds timeout) {
  const auto deadline = steady_clock::now() + timeout;
  for (const auto& config : chain) {
    if (api::string_at(config, {"cniVersion"}) != "1.1.0") continue;
    const auto done = binaries.call("STATUS", {}, config, time_until(deadline));
    if (done) continue;
    // An older plugin reports an unrelated error, such as "missing containerID".
    if (may_support(binaries, config, "1.1.0")) return tl::make_unexpected(done.error());
    return failure(
        fmt::format("the CNI plugin \"{}\" does not support version 1.1.0; upgrade it or lower \"cniVersion\"",
                    api::string_at(config, {"type"})));
  }
  return {};
}

} // namespace troupe::net::cni
