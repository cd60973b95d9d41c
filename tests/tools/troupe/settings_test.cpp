#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "actors/diagnostics/component.hpp"
#include "actors/framework/settings/lists.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/settings.hpp"
#include "actors/process/local_host.hpp"
#include "actors/store/component.hpp"
#include "tests/actors/cluster/lifecycle/server.hpp"
#include "tools/troupe/settings.hpp"
#include <CLI/CLI.hpp>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <regex>

namespace troupe::tools {

using actors::cluster::local_host, actors::cluster::machine;

namespace {

namespace fs = std::filesystem;
using actors::kubelet::kubelet_config;
using actors::kubelet::kubelet_options;

/// A folder and an environment for one test.
struct settings_test : testing::Test {
  fs::path dir = fs::path(testing::TempDir()) / "troupe-settings";
  settings_test() { fs::create_directories(dir); }
  ~settings_test() override {
    unsetenv("TROUPE_LINK_SILENCE_MS");
    fs::remove_all(dir);
  }

  std::string file(const std::string& text) const {
    std::ofstream(dir / "settings.yaml") << text;
    return (dir / "settings.yaml").string();
  }
};

start_settings read_as(void (*declare)(CLI::App&, start_settings&), const std::vector<std::string>& arguments) {
  CLI::App app;
  start_settings s;
  declare(app, s);
  auto reversed = std::vector(arguments.rbegin(), arguments.rend());
  app.parse(reversed);
  read_settings_file(app, s);
  return s;
}

start_settings read(const std::vector<std::string>& arguments) { return read_as(declare_up, arguments); }

TEST_F(settings_test, only_sysctls_that_each_pod_has_for_itself_can_be_allowed) {
  EXPECT_EQ(read({"--allowed-unsafe-sysctls", "kernel.msg*,net.core.somaxconn"})
                .cluster.options.get<kubelet_options>()
                .unsafe_sysctls,
            "kernel.msg*,net.core.somaxconn");
  EXPECT_THROW(read({"--allowed-unsafe-sysctls", "vm.swappiness"}), CLI::ValidationError);
  EXPECT_THROW(read({"--config", file("allowed-unsafe-sysctls: '*'\n")}), CLI::ParseError);
}

TEST_F(settings_test, components_are_lists_and_an_empty_one_clears_disable) {
  using policies::cluster::known_components;
  EXPECT_EQ(read({"--components", "store,apiserver", "--components", "worker"}).components,
            known_components("store,apiserver,worker"));
  EXPECT_EQ(read({"--config", file("disable: [proxy, network]\n")}).disabled, known_components("proxy,network"));
  EXPECT_EQ(read({"--disable", ""}).disabled, known_components(""));
  EXPECT_FALSE(read({}).disabled);
  EXPECT_THROW(read({"--disable", "store"}), CLI::ValidationError);
  EXPECT_THROW(read({"--components", "network"}), CLI::ValidationError);
}

/// Returns two items of a list. Those of an unknown setting may be invalid, but must then fail alike in every form.
std::optional<std::pair<std::string, std::string>> sample_items(std::string_view setting) {
  static const std::map<std::string_view, std::pair<std::string, std::string>> samples{
      {"allowed-unsafe-sysctls", {"kernel.msg*", "net.core.somaxconn"}},
      {"cluster-cidr", {"10.42.0.0/16", "fd00:42::/56"}},
      {"cni-bin-dir", {"/a", "/b"}},
      {"components", {"store", "apiserver"}},
      {"disable", {"proxy", "dns"}},
      {"eviction-hard", {"memory.available<1Gi", "nodefs.available<5%"}},
      {"ingress-trusted-proxies", {"192.0.2.2", "198.51.100.0/24"}},
      {"load-balancer-pool", {"192.0.2.240-192.0.2.250", "198.51.100.0/28"}},
      {"node-ip", {"192.0.2.1", "2001:db8::1"}},
      {"pod-security-exempt-namespaces", {"010", "off"}},
      {"roles", {"control-plane", "worker"}},
      {"runtime-handlers", {"a=/bin/a", "b=/bin/b"}},
      {"service-cidr", {"10.43.0.0/16", "fd00:43::/112"}}};
  const auto found = samples.find(setting);
  return found == samples.end() ? std::nullopt : std::optional(found->second);
}

TEST_F(settings_test, every_list_setting_accepts_a_yaml_list) {
  const auto from_file = [this](const std::string& name, const std::string& value) -> std::string {
    try {
      auto loaded = read_as(declare_node, {"--config", file(name + ":\n  " + value)});
      const auto table = settings_table(loaded);
      return std::ranges::find(table.rows(), name, &actors::settings::setting::name)->value();
    } catch (const CLI::ParseError& e) {
      return std::string_view(e.what()).find(name + " takes ") == std::string_view::npos ? "invalid" : e.what();
    }
  };
  const std::regex describes_list(R"([Cc]omma\b|colons|separated|each IP family|\w,\w)");
  const auto& catalog = actors::cluster::settings_catalog();
  start_settings defaults;
  const auto table = settings_table(defaults);
  for (const auto& row : table.rows()) {
    const std::string name(row.name);
    if (name == "config") continue; // A file cannot name another one.
    SCOPED_TRACE(name);
    const auto separator = actors::settings::list_separator(row);
    if (!separator) {
      EXPECT_FALSE(std::regex_search(std::string(row.help), describes_list)) << "name its value LIST";
      EXPECT_NE(from_file(name, "[a, b]").find("takes a single value"), std::string::npos);
      continue;
    }
    const auto [first, second] = sample_items(name).value_or(std::pair("a", "b"));
    const auto joined = first + *separator + second, expected = from_file(name, joined);
    if (sample_items(name)) EXPECT_NE(expected, "invalid");
    EXPECT_EQ(from_file(name, "[]"), from_file(name, "''"));
    for (const auto& list : {fmt::format("[{}, {}]", first, second), fmt::format(R"(["{}","{}"])", first, second),
                             fmt::format("- {}\n- {}\n", first, second)}) {
      EXPECT_EQ(from_file(name, std::regex_replace(list, std::regex("\n"), "\n  ")), expected) << list;
      if (!catalog.definitions.contains(name)) continue;
      EXPECT_EQ(catalog.parse(name, list).value_or("invalid"), catalog.parse(name, joined).value_or("invalid"));
      EXPECT_EQ(actors::cluster::read_setting(name, list).value_or(""), joined) << "older servers need this form";
    }
  }
}

TEST_F(settings_test, static_pods_and_swap_are_settings_of_a_node) {
  EXPECT_EQ(read({}).cluster.options.get<kubelet_options>().pod_manifest_path, "");
  EXPECT_EQ(read({"--config", file("pod-manifest-path: /etc/troupe/../pods\nswap-behavior: limitedswap\n")})
                .cluster.options.get<kubelet_options>()
                .pod_manifest_path,
            "/etc/pods");
  EXPECT_TRUE(read({"--swap-behavior", "LimitedSwap"}).cluster.options.get<kubelet_config>().facts.limited_swap);
  EXPECT_FALSE(read({"--swap-behavior", "NoSwap"}).cluster.options.get<kubelet_config>().facts.limited_swap);
  EXPECT_THROW(read({"--swap-behavior", "Some"}), CLI::ParseError);
}

TEST_F(settings_test, thresholds_of_eviction_are_read_where_they_are_given) {
  EXPECT_EQ(read({"--eviction-hard", "memory.available<1Gi"}).cluster.options.get<kubelet_options>().eviction_hard,
            "memory.available<1Gi");
  EXPECT_EQ(read({"--eviction-hard", "none"}).cluster.options.get<kubelet_options>().eviction_hard, "none");
  EXPECT_THROW(read({"--eviction-hard", "memory<1Gi"}), CLI::ValidationError);
  EXPECT_THROW(read({"--image-gc-high-threshold", "101"}), CLI::ValidationError);
}

TEST_F(settings_test, a_flag_beats_the_environment_which_beats_the_file) {
  const auto config = file("link-silence-ms: 3000\nhollow-nodes: 7\n");
  EXPECT_EQ(read({}).cluster.link_listener().silence_ms, 2'000U);
  EXPECT_EQ(read({"--config", config}).cluster.link_listener().silence_ms, 3'000U);
  setenv("TROUPE_LINK_SILENCE_MS", "4000", 1);
  const auto both = read({"--config", config});
  EXPECT_EQ(both.cluster.link_listener().silence_ms, 4'000U);
  EXPECT_EQ(both.cluster.options.get<kubelet_options>().hollow_nodes, 7U);
  EXPECT_EQ(read({"--config", config, "--link-silence-ms", "5000"}).cluster.link_listener().silence_ms, 5'000U);
}

TEST_F(settings_test, what_is_out_of_bounds_or_unknown_is_refused) {
  // Signs of life come every half second: less would take a living node for gone.
  for (const std::string bad : {"1000", "60001", "-1", "1s", "2m", ""})
    EXPECT_THROW((void)read({"--link-silence-ms", bad}), CLI::ParseError) << bad;
  for (const std::string bad : {"--large-cluster-size-threshold=-1", "--node-eviction-rate=nan"})
    EXPECT_THROW((void)read({bad}), CLI::ParseError) << bad;
  EXPECT_THROW((void)read({"--config", file("link-silence-ms: 10")}), CLI::ParseError);
  EXPECT_THROW((void)read({"--config", file("link-silence: 3000")}), CLI::ParseError);
  EXPECT_THROW((void)read({"--config", file("hollow-nodes: [1]")}), CLI::ParseError);
  EXPECT_THROW((void)read({"--config", (dir / "none.yaml").string()}), CLI::ParseError);
}

TEST_F(settings_test, a_file_means_the_same_however_it_was_typed_and_saved) {
  using namespace std::string_view_literals;
  const auto same = [&](std::string_view text) {
    const auto got = read({"--config", file(std::string(text))});
    EXPECT_EQ(got.log_level, "off") << text;
    EXPECT_EQ(got.cluster.options.get<kubelet_options>().hollow_nodes, 8U) << text;
    EXPECT_TRUE(got.cluster.options.get<actors::diagnostics::diagnostics_options>().allow_chaos) << text;
    EXPECT_EQ(got.cluster.node_name, "010") << text;
  };
  same("log-level: off\nhollow-nodes: 8\nallow-chaos: true\nnode-name: 010\n");
  same("\xef\xbb\xbflog-level: OFF\r\nhollow-nodes: '8'  \r\nallow-chaos: Yes\r\nnode-name: \"010\"");
  same(R"({"log-level": "off", "hollow-nodes": 8, "allow-chaos": true, "node-name": "010"})");
  std::string wide = "\xff\xfe";
  for (char c : "log-level: off\r\nhollow-nodes: 8\r\nallow-chaos: on\r\nnode-name: 010\r\n"sv)
    (wide += c) += '\0';
  same(wide);
}

TEST_F(settings_test, what_is_wrong_in_a_file_is_told_with_its_place) {
  const auto said = [&](const std::string& text) -> std::string {
    const auto path = file(text);
    try {
      (void)read({"--config", path});
    } catch (const CLI::ParseError& e) {
      const std::string what = e.what();
      return what.starts_with(path + ": ") ? what.substr(path.size() + 2) : what;
    }
    return "nothing";
  };
  EXPECT_EQ(said("runtime: hollow\nlog_levle: info\n"),
            "line 2, column 1: there is no setting log_levle; did you mean log-level?");
  EXPECT_EQ(said("runtime:\n"), "line 1, column 1: runtime has no value; add a value or remove the line");
  EXPECT_EQ(said("runtime: hollow\nruntime: embedded\n"),
            "line 2, column 1: key \"runtime\" already set in map; keep one of the two");
  EXPECT_TRUE(said("\nlog-level: loud\n").starts_with("line 2, column 1: --log-level: ")) << said("log-level: loud\n");
  EXPECT_TRUE(
      said("runtime: hollow\n\tlog-level: info\n").starts_with("line 2, column 1: this line is indented with a tab;"));
  EXPECT_EQ(said("runtime\n"), "line 1, column 1: expected a YAML mapping; write lines such as \"api-port: 6443\"");
}

TEST_F(settings_test, what_is_said_at_a_start_holds_for_a_known_node) {
  machine m;
  auto known = m.config;
  actors::cluster::cluster_config wanted;
  known.options.edit<actors::cluster::link_options>().silence_ms = 9'000;
  wanted.options.edit<actors::cluster::link_options>().silence_ms = 3'000;
  wanted.options.edit<actors::store::etcd_options>().listen = "127.0.0.1:2379";
  const auto got = complete_joined(known, wanted, local_host());
  ASSERT_TRUE(got.has_value()) << got.error();
  EXPECT_EQ(got->link_listener().silence_ms, 3'000U);
  EXPECT_EQ(got->options.get<actors::store::etcd_options>().listen, "127.0.0.1:2379");
}

} // namespace
} // namespace troupe::tools
