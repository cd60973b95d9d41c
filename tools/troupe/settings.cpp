#include "tools/troupe/settings.hpp"
#include "policies/chaos/scenario.hpp"
#include "policies/cloud/provider_url.hpp"
#include "policies/documents/document.hpp"
#include "policies/documents/words.hpp"
#include "policies/load_balancer/address_pool.hpp"
#include "policies/node/pressure.hpp"
#include "policies/node/sysctl.hpp"
#include "tools/options/log_level.hpp"
#include "tools/options/text_file.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::tools {

namespace documents = policies::documents;

namespace {

/// The names that a file may have.
std::vector<std::string> settings_of(const CLI::App& app) {
  std::vector<std::string> out;
  for (auto* each : app.get_options())
    if (each->get_configurable() && !each->get_lnames().empty() && each->get_name() != "--config" &&
        each->get_name() != "--help")
      out.push_back(each->get_lnames().front());
  return out;
}

/// One member of the file, which counts unless a flag or the environment was first.
void apply_setting(CLI::App& app, const std::string& name, const api::json::value& value, documents::fault& wrong) {
  const auto known = settings_of(app);
  if (std::find(known.begin(), known.end(), name) == known.end()) {
    wrong.what = fmt::format("there is no setting {}", name);
    wrong.advice = documents::advice_for(name, known);
  } else if (value.is_null()) {
    wrong.what = fmt::format("{} has no value", name);
    wrong.advice = "write one, or remove the line";
  } else if (!value.is_string()) {
    wrong.what = fmt::format("{} takes a single value", name);
    wrong.advice = "write several words in one text, with commas between";
  } else if (auto* option = app.get_option("--" + name); option->count() == 0) {
    try {
      option->add_result(std::string(value.get_string()));
      option->run_callback();
    } catch (const CLI::ParseError& e) {
      wrong.what = e.what();
    }
  }
}

} // namespace

std::string default_data_dir() {
  if (geteuid() == 0) return "/var/lib/troupe";
  auto* home = std::getenv("HOME");
  return std::string(home ? home : "/tmp") + "/.local/share/troupe";
}

namespace {

void declare_duration(CLI::App& app, const std::string& name, std::uint64_t& ms, const std::string& help) {
  using policies::chaos::duration_text, policies::chaos::read_duration;
  app
      .add_option_function<std::string>(
          name, [&ms](const std::string& text) { ms = read_duration(text).value_or(ms); }, help)
      ->check([](const std::string& text) {
        auto read = read_duration(text);
        return read && *read > 0 ? std::string() : text + " is no duration such as 90s";
      })
      ->default_str(duration_text(ms))
      ->type_name("DURATION");
}

/// The flags of kube-controller-manager for lost nodes.
void declare_node_loss(CLI::App& app, actors::cluster::node_loss_config& c) {
  declare_duration(app, "--node-monitor-grace-period", c.monitor_grace_ms,
                   "how long a node may be silent before it is not ready; at least twice 10s, in which nodes report");
  declare_duration(app, "--node-startup-grace-period", c.startup_grace_ms, "the same for a node that never reported");
  auto rate = [&](const char* name, double& to, const char* help) {
    app.add_option(name, to, help)->check(CLI::NonNegativeNumber)->capture_default_str();
  };
  rate("--node-eviction-rate", c.eviction_rate,
       "nodes a second, in each zone, whose pods are evicted when the nodes are lost; 0 for none");
  rate("--secondary-node-eviction-rate", c.secondary_eviction_rate,
       "the same in a large zone that has lost the share below");
  app.add_option("--unhealthy-zone-threshold", c.unhealthy_zone_threshold,
                 "share of lost nodes, at least 3, at which a zone is taken for cut off")
      ->check(CLI::Range(0.0, 1.0))
      ->capture_default_str();
  app.add_option("--large-cluster-size-threshold", c.large_cluster_size_threshold,
                 "up to so many nodes, a zone that is cut off has no evictions")
      ->capture_default_str();
  for (auto [name, variable] :
       {std::pair("--node-monitor-grace-period", "TROUPE_NODE_MONITOR_GRACE_PERIOD"),
        {"--node-startup-grace-period", "TROUPE_NODE_STARTUP_GRACE_PERIOD"},
        {"--node-eviction-rate", "TROUPE_NODE_EVICTION_RATE"},
        {"--secondary-node-eviction-rate", "TROUPE_SECONDARY_NODE_EVICTION_RATE"},
        {"--unhealthy-zone-threshold", "TROUPE_UNHEALTHY_ZONE_THRESHOLD"},
        {"--large-cluster-size-threshold", "TROUPE_LARGE_CLUSTER_SIZE_THRESHOLD"}})
    app.get_option(name)->group("Lost nodes (say the same on all control-plane nodes)")->envname(variable);
}

void declare_cloud(CLI::App& app, actors::cluster::cloud_config& c) {
  namespace cloud = policies::cloud;
  auto declare = [&app](const char* name, const char* variable, std::string& to, const char* help) {
    return app.add_option(name, to, help)
        ->envname(variable)
        ->group("Load balancers and clouds (say the same on all control-plane nodes)");
  };
  declare("--load-balancer-pool", "TROUPE_LOAD_BALANCER_POOL", c.pool,
          "addresses for Services of the type LoadBalancer, as 192.168.1.240-192.168.1.250 (default: the nodes' own)")
      ->check([](const std::string& list) {
        auto pool = policies::load_balancer::parse_pool(list);
        return pool ? std::string() : pool.error();
      });
  declare("--cloud-provider", "TROUPE_CLOUD_PROVIDER", c.provider,
          "builtin, none, or the URL of a provider; external for a node that waits until one has initialized it")
      ->check([](const std::string& text) {
        auto url = cloud::parse_provider_url(text);
        bool word = text == cloud::builtin_provider || text == cloud::no_provider || text == cloud::external_provider;
        return word || url ? std::string() : url.error();
      })
      ->capture_default_str();
  declare("--cloud-provider-ca-file", "TROUPE_CLOUD_PROVIDER_CA_FILE", c.ca_file,
          "who has signed the provider's certificate (default: the system's authorities)")
      ->check(CLI::ExistingFile);
  declare("--cloud-provider-token-file", "TROUPE_CLOUD_PROVIDER_TOKEN_FILE", c.token_file,
          "file with a bearer token for the provider")
      ->check(CLI::ExistingFile);
}

/// Paths have upper and lower case, words need not.
std::string settle_runtime(std::string& text) {
  if (text.starts_with(std::string(actors::cluster::runtime_scheme) + "/")) return {};
  std::string word = text;
  std::transform(word.begin(), word.end(), word.begin(), [](unsigned char c) { return std::tolower(c); });
  if (word != "embedded" && word != "hollow")
    return fmt::format("{} is neither embedded nor hollow, nor the socket of a container runtime, as "
                       "unix:///run/containerd/containerd.sock", text);
  text = std::move(word);
  return {};
}

/// As for a kubelet, the times of which are off at first.
void declare_shutdown(CLI::App& app, actors::cluster::cluster_config& cluster) {
  using policies::chaos::read_duration;
  auto declare = [&app](const char* name, const char* variable, std::uint64_t& ms, const char* help) {
    return app
        .add_option_function<std::string>(
            name, [&ms](const std::string& text) { ms = text == "0" ? 0 : read_duration(text).value_or(ms); }, help)
        ->check([](const std::string& text) {
          return text == "0" || read_duration(text) ? std::string() : text + " is no duration such as 30s";
        })
        ->envname(variable)
        ->type_name("TIME")
        ->default_str("0");
  };
  declare("--shutdown-grace-period", "TROUPE_SHUTDOWN_GRACE_PERIOD", cluster.shutdown_grace_ms,
          "how long the machine waits for its pods to end before it goes down, where it has systemd; 0: not at all");
  declare("--shutdown-grace-period-critical-pods", "TROUPE_SHUTDOWN_GRACE_PERIOD_CRITICAL_PODS",
          cluster.shutdown_grace_critical_ms,
          "of that time, what is kept for pods with the priorities of the system, which end last");
}

/// What pods may do on this node, and when it has no room for them.
void declare_pod_limits(CLI::App& app, actors::cluster::cluster_config& cluster) {
  app.add_option("--pod-manifest-path", cluster.pod_manifest_path,
                 "directory with manifests of static pods, which this node runs without being told by the API")
      ->envname("TROUPE_POD_MANIFEST_PATH")
      ->transform([](const std::string& path) { return std::filesystem::absolute(path).lexically_normal().string(); },
                  "PATH");
  app.add_option("--allowed-unsafe-sysctls", cluster.unsafe_sysctls,
                 "kernel settings that pods may have on this node beside the safe ones: names or patterns with commas "
                 "between, as kernel.msg*,net.core.somaxconn")
      ->envname("TROUPE_ALLOWED_UNSAFE_SYSCTLS")
      ->check([](const std::string& list) {
        auto patterns = policies::node::sysctl_patterns(list);
        return patterns ? std::string() : patterns.error();
      });
  declare_shutdown(app, cluster);
  app.add_option_function<std::string>(
         "--swap-behavior", [&cluster](const std::string& text) { cluster.limited_swap = text == "LimitedSwap"; },
         "LimitedSwap lets pods of the class Burstable use the node's swap, in shares of their memory")
      ->envname("TROUPE_SWAP_BEHAVIOR")
      ->transform(CLI::IsMember({"NoSwap", "LimitedSwap"}, CLI::ignore_case))
      ->default_str("NoSwap");
  app.add_option("--eviction-hard", cluster.eviction_hard,
                 "with less than this left, the node evicts pods; none: never")
      ->envname("TROUPE_EVICTION_HARD")
      ->check([](const std::string& list) {
        auto thresholds = policies::node::parse_thresholds(list);
        return thresholds ? std::string() : thresholds.error();
      })
      ->capture_default_str();
  app.add_option("--image-gc-high-threshold", cluster.image_gc_high,
                 "percent of the disk in use above which images that no container needs are removed; 100: never")
      ->envname("TROUPE_IMAGE_GC_HIGH_THRESHOLD")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  app.add_option("--image-gc-low-threshold", cluster.image_gc_low, "percent down to which they are removed")
      ->envname("TROUPE_IMAGE_GC_LOW_THRESHOLD")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  app.add_option("--max-parallel-image-pulls", cluster.image_pulls_max,
                 "images that the node pulls at the same time; 1: one after another")
      ->envname("TROUPE_MAX_PARALLEL_IMAGE_PULLS")
      ->check(CLI::Range(1, 100))
      ->capture_default_str();
  auto* file = app.add_option("--image-credential-provider-config", cluster.credential_providers_file,
                              "a CredentialProviderConfig: programs that know users of registries")
                   ->envname("TROUPE_IMAGE_CREDENTIAL_PROVIDER_CONFIG")
                   ->check(CLI::ExistingFile);
  app.add_option("--image-credential-provider-bin-dir", cluster.credential_providers_dir, "where these programs lie")
      ->envname("TROUPE_IMAGE_CREDENTIAL_PROVIDER_BIN_DIR")
      ->needs(file);
}

void declare_ingress(CLI::App& app, actors::cluster::cluster_config& cluster) {
  app.add_option("--ingress-http-port", cluster.ingress_http_port,
                 "where this node serves Ingresses by HTTP, while there are any; 0: nowhere")
      ->envname("TROUPE_INGRESS_HTTP_PORT")
      ->capture_default_str();
  app.add_option("--ingress-https-port", cluster.ingress_https_port, "the same for HTTPS")
      ->envname("TROUPE_INGRESS_HTTPS_PORT")
      ->capture_default_str();
}

void declare_common(CLI::App& app, start_settings& s) {
  s.cluster.data_dir = default_data_dir();
  app.add_option("--config", s.config_file, "YAML file with settings: names of flags and their values")
    ->envname("TROUPE_CONFIG");
  app.add_option("--data-dir", s.cluster.data_dir, "where this node keeps everything")
      ->envname("TROUPE_DATA_DIR")
      ->capture_default_str();
  app.add_option("--api-port", s.cluster.api_port, "port of the API; 0 takes a free one")
      ->envname("TROUPE_API_PORT")
      ->capture_default_str();
  app.add_option("--api-address", s.cluster.api_address, "address that the API listens on")
      ->envname("TROUPE_API_ADDRESS")
      ->capture_default_str();
  app.add_option("--link-port", s.link_port, "port for other nodes of the cluster; 0 takes a free one (default: 6440)")
      ->envname("TROUPE_LINK_PORT");
  app.add_option("--link-silence-ms", s.cluster.link_silence_ms,
                 "how long another node may be silent before it is taken for gone; longer on lossy lines")
      ->envname("TROUPE_LINK_SILENCE_MS")
      ->check(CLI::Range(1'500, 60'000))
      ->capture_default_str();
  app.add_option("--etcd-listen", s.cluster.etcd_listen,
                 "HOST:PORT where this node serves the etcd API of the cluster's store to administrators (default: "
                 "nowhere)")
      ->envname("TROUPE_ETCD_LISTEN");
  app.add_option("--node-name", s.cluster.node_name, "name of this node (default: the host's name)")
      ->envname("TROUPE_NODE_NAME");
  app.add_option("--node-ip", s.cluster.node_ip, "address of this node (default: that of the first interface)")
      ->envname("TROUPE_NODE_IP");
  app.add_option("--discovery-secret-file", s.discovery_secret_file,
                 "file with what 'troupe token discovery-secret' printed: a control-plane node answers to nodes of the "
                 "same LAN that know it, a node with --discover asks with it. TROUPE_DISCOVERY_SECRET may hold the "
                 "secret instead. No flag takes it: everybody on a host can read the arguments of its programs")
      ->envname("TROUPE_DISCOVERY_SECRET_FILE");
  app.add_option("--kubeconfig", s.kubeconfig, "where to write the admin's kubeconfig (default: <data-dir>/kubeconfig)")
      ->envname("TROUPE_KUBECONFIG");
  app.add_option("--runtime", s.runtime,
                 "embedded runs containers, unix://SOCKET has containerd or CRI-O run them, hollow only pretends to")
      ->envname("TROUPE_RUNTIME")
      ->transform(CLI::Validator(settle_runtime, "TEXT"))
      ->capture_default_str();
  declare_pod_limits(app, s.cluster);
  declare_ingress(app, s.cluster);
  app.add_option("--hollow-nodes", s.cluster.hollow_nodes, "number of simulated nodes to add")
      ->envname("TROUPE_HOLLOW_NODES")
      ->check(CLI::Range(0, 5000));
  app.add_option("--hollow-delay-ms", s.cluster.hollow_delay_ms, "how long a simulated pod takes to start")
      ->envname("TROUPE_HOLLOW_DELAY_MS");
  app.add_flag("--allow-chaos", s.allow_chaos,
               "administrators may break this node for a while with 'troupe chaos inject'; never where it matters")
      ->envname("TROUPE_ALLOW_CHAOS");
  declare_node_loss(app, s.cluster.node_loss);
  declare_cloud(app, s.cluster.cloud);
  declare_log_level(app, s.log_level)->envname("TROUPE_LOG_LEVEL");
  app.add_flag("--detach", s.detach, "return when the node is ready, and leave it running");
  app.add_option("--ready-fd", s.ready_fd)->configurable(false)->group("");
}

} // namespace

void declare_up(CLI::App& app, start_settings& s) {
  declare_common(app, s);
  app.footer("Settings come from flags, TROUPE_* variables and the --config file, in this order.\n\nExamples:\n"
             "  troupe up\n  troupe up --detach --data-dir /tmp/c1 --api-port 0 --kubeconfig ~/.kube/config\n"
             "  troupe up --runtime hollow --hollow-nodes 1000\n"
             "  troupe up --runtime unix:///run/containerd/containerd.sock\n"
             "  troupe up --detach --discovery-secret-file /etc/troupe/discovery.secret   found by 'troupe node "
             "--discover'");
}

namespace {

void declare_joining(CLI::App& app, start_settings& s) {
  auto* join = app.add_option("--join", s.join,
                              "what 'troupe token create' printed, or - to read it from standard input; needed once")
                 ->envname("TROUPE_JOIN");
  app.add_option("--join-file", s.join_file, "file with that string, which only its owner may read")
    ->envname("TROUPE_JOIN_FILE")->excludes(join);
  app.add_flag("--discover", s.discover,
               "find the cluster on this LAN by the discovery secret, without --join; for workers, needed once")
      ->envname("TROUPE_DISCOVER");
  app.add_option("--discover-seconds", s.discover_s, "how long to search")
      ->envname("TROUPE_DISCOVER_SECONDS")
      ->check(CLI::Range(1, 86'400))
      ->capture_default_str();
  app.add_option("--roles", s.roles, "of a node that joins: worker, control-plane, or both with a comma between")
      ->envname("TROUPE_ROLES")
      ->capture_default_str();
}

} // namespace

void declare_service(CLI::App& app, start_settings& s) {
  declare_common(app, s);
  declare_joining(app, s);
  app.remove_option(app.get_option("--detach"));
  app.add_option("--unit", s.unit, "name of the unit, which 'troupe down' stops")->configurable(false);
  app.footer("What troupe.service runs: as 'troupe node' where this machine has joined a cluster or is told how to\n"
             "join, else as 'troupe up'. Settings come from TROUPE_* variables in /etc/default/troupe.\n\nExamples:\n"
             "  systemctl enable --now troupe\n  troupe service --data-dir /srv/troupe");
}

void declare_node(CLI::App& app, start_settings& s) {
  declare_common(app, s);
  declare_joining(app, s);
  app.footer("Settings come from flags, TROUPE_* variables and the --config file, in this order. A node that has\n"
             "joined is started again without --join.\n\nExamples:\n"
             "  troupe node --join troupe1.eyJhZGRyZX…\n"
             "  ssh host1 troupe token create | troupe node --detach --join -      never among the arguments\n"
             "  troupe node --join-file /run/secrets/join --roles control-plane,worker --detach\n"
             "  troupe node --discover --discovery-secret-file /etc/troupe/discovery.secret\n  troupe node");
}

void read_settings_file(CLI::App& app, const start_settings& s) {
  if (s.config_file.empty()) return;
  const auto bytes = read_bytes(s.config_file);
  if (!bytes) throw CLI::ConfigError(bytes.error());
  const auto document = documents::document::read(*bytes, {.as_written = true});
  if (!document) throw CLI::ConfigError(document.error().text(s.config_file));
  if (document->value().is_null()) return;
  const auto* settings = document->value().if_object();
  if (!settings)
    throw CLI::ConfigError(
        document->wrong("", "these are no settings", "write lines such as \"api-port: 6443\"").text(s.config_file));
  for (auto& each : *settings) {
    const std::string name = each.key();
    auto wrong = document->wrong(name, "");
    apply_setting(app, name, each.value(), wrong);
    if (!wrong.what.empty()) throw CLI::ConfigError(wrong.text(s.config_file));
  }
}

} // namespace troupe::tools
