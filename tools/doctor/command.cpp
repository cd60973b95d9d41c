#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "actors/process/machine.hpp"
#include "policies/diagnostics/doctor/cluster_checks.hpp"
#include "tools/bench/progress.hpp"
#include "tools/client/system.hpp"
#include "tools/doctor/checks.hpp"
#include "tools/inspect/problems.hpp"
#include "tools/local_cluster/current.hpp"
#include "tools/local_cluster/supervisor.hpp"
#include "tools/options/unit_flags.hpp"
#include "tools/troupe/confidential.hpp"
#include "tools/troupe/master.hpp"
#include "tools/troupe/settings.hpp"
#include "tools/troupe/subcommands.hpp"
#include <CLI/CLI.hpp>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::doctor {

using actors::cluster::host_name, actors::cluster::load_instance, actors::cluster::running_in;

namespace {

using rules::verdict;

struct doctor_settings : cluster_choice {
  std::string runtime = "embedded", join, image, bundle;
  std::vector<std::string> skip;
  int timeout_s = 60;
  [[nodiscard]] bool skips(std::string_view part) const { return std::ranges::count(skip, part) > 0; }
};

bool is_unreadable(const std::string& data_dir) {
  std::error_code error;
  return !std::filesystem::exists(data_dir + "/cluster.json", error) && error == std::errc::permission_denied;
}

rules::findings examine_local_node(const doctor_settings& s, const std::string& data_dir, bool is_member) {
  bench::progress progress;
  progress.say("Checking this host");
  // An unreadable directory may hold a running node, whose ports are no conflict.
  if (is_member || is_unreadable(data_dir)) {
    const auto node = load_instance(data_dir);
    if (node) return examine_host(*node, true);
    return {{"node", verdict::failed, "Cannot read the node in " + data_dir, "Run the command as root.",
             node.error().message()}};
  }
  actors::cluster::cluster_config node;
  node.data_dir = data_dir;
  node.node_name = host_name();
  node.options.edit<actors::runtime::runtime_options>().select(s.runtime);
  return examine_host(node, false);
}

/// Returns null after it has reported why the cluster cannot be checked.
std::unique_ptr<api_client> connect_for_checks(const doctor_settings& s, rules::findings& report) {
  constexpr std::chrono::seconds request_timeout{15};
  const auto server = find_cluster(s);
  if (!server) {
    report.push_back({"api", verdict::skipped, "The cluster was not checked, because there is no valid kubeconfig",
                      "Run the command on a control-plane node, set --kubeconfig, or add --skip cluster.",
                      server.error().message()});
    return nullptr;
  }
  auto client = api_client::connect(*server, request_timeout);
  if (!client) {
    report.push_back({"api", verdict::failed, "Cannot connect to the API server at " + server->authority(),
                      "Check the kubeconfig, and run 'troupe doctor' on a control-plane node.",
                      client.error().message()});
    return nullptr;
  }
  if ((*client)->server_version().find("troupe") == std::string::npos) {
    report.push_back({"api", verdict::skipped, server->authority() + " is not a Troupe cluster",
                      "Set --kubeconfig or --context, or add --skip cluster."});
    return nullptr;
  }
  report.push_back({"api", verdict::passed, "The API server at " + server->authority() + " responds"});
  return std::move(*client);
}

rules::finding examine_supervisor(const local_cluster::cluster_spec& spec) {
  if (local_cluster::find_supervisor(spec))
    return {"node", verdict::passed, fmt::format("The local cluster {} is running", spec.name)};
  return {"node", verdict::failed, fmt::format("The local cluster {} is stopped", spec.name),
          fmt::format("Start it with 'troupe cluster start {}'.", spec.name)};
}

int run_doctor(doctor_settings s) {
  const bool selects_node = !s.data_dir.empty() || !s.join.empty() || s.runtime != "embedded";
  const auto local = selects_node ? std::nullopt : local_cluster::current_cluster(s.kubeconfig, s.context);
  if (local && s.kubeconfig.empty() && s.context.empty()) s.kubeconfig = local->admin_kubeconfig();
  const auto data_dir = local ? local->data_dir(1) : s.data_dir.empty() ? local_data_dir() : s.data_dir;
  const bool is_member = !local && kubectl::path_exists(data_dir + "/cluster.json");
  const bool has_cluster =
      is_member || !s.kubeconfig.empty() || !s.context.empty() || !kubectl::environment("KUBECONFIG").empty();
  rules::findings report;
  if (!s.join.empty()) report = examine_join(s.join == "-" ? unwrap(read_secret_input("--join -")) : s.join);
  if (local) report.push_back(examine_supervisor(*local));
  if (!s.skips("host"))
    rules::append(report, local ? examine_local_cluster_host(data_dir) : examine_local_node(s, data_dir, is_member));
  const auto cluster = !s.skips("cluster") && (has_cluster || report.empty()) ? connect_for_checks(s, report) : nullptr;
  if (report.empty()) throw command_error("--skip leaves nothing to check");
  if (cluster) rules::append(report, examine_cluster(*cluster));
  if (!cluster && !s.skips("host") && is_member && running_in(data_dir))
    rules::append(report, rules::check_health(inspect::local_health(data_dir)));
  if (cluster && !s.skips("pod-traffic"))
    rules::append(report, examine_pod_traffic(*cluster, {"", s.image, std::chrono::seconds(s.timeout_s)}));
  fmt::print("{}", s.json() ? s.text_of(rules::report_document(report)) : rules::report_text(report));
  std::fflush(stdout);
  if (!s.bundle.empty() && !bench::interrupted()) {
    write_bundle(s.bundle, report, data_dir, cluster.get());
    fmt::print(stderr, "Wrote the support bundle {}\n", s.bundle);
  }
  return rules::exit_status(report);
}

std::string runtime_error_text(const std::string& value) {
  const bool is_valid = value == "embedded" || value == "hollow" || value.starts_with("unix:///");
  return is_valid ? "" : value + " is not embedded, hollow or unix://SOCKET";
}

} // namespace

command_runner declare(CLI::App& app) {
  auto s = std::make_shared<doctor_settings>();
  auto* command = app.add_subcommand("doctor", "Check this host and its cluster for problems");
  declare_kubeconfig(*command, s->kubeconfig, s->context);
  command->add_option("--data-dir", s->data_dir, "Data directory that this host's node uses or will use");
  command
      ->add_option("--join", s->join, "Join token of a cluster to check against, or - to read it from standard input")
      ->type_name("TOKEN");
  command->add_option("--runtime", s->runtime, "Runtime that a new node will use: embedded, unix://SOCKET or hollow")
      ->check(runtime_error_text)
      ->capture_default_str();
  command->add_option("--skip", s->skip, "Checks to omit, separated by commas")
      ->delimiter(',')
      ->check(CLI::IsMember({"host", "cluster", "pod-traffic"}));
  command->add_option("--image", s->image, "Image for the test pods; any image works (default: one that the node has)");
  add_unit_flag(*command, "--timeout", s->timeout_s, units::whole_seconds(units::second, units::hour),
                "How long to wait for each step of the pod traffic check");
  command->add_option("--bundle", s->bundle, "Write a support bundle without secrets to this new .tar.gz file")
      ->check(CLI::NonexistentPath)
      ->type_name("FILE");
  declare_output(*command, s->format);
  command->footer(
      "The cluster is checked if this host has a node, or if you select a kubeconfig. The pod traffic check runs\n"
      "two small pods on each node in a temporary namespace. The other checks change nothing.\n"
      "If the context is a local cluster, the command checks that cluster instead of this host's node.\n"
      "The exit status is 1 if a check failed, 2 if none failed but one could not run, and otherwise 0.\n\n"
      "Examples:\n  troupe doctor\n  troupe doctor --join TOKEN\n"
      "  troupe doctor --skip host --kubeconfig admin.yaml -o json\n  troupe doctor --bundle support.tar.gz");
  return [=]() -> std::optional<int> { return *command ? std::optional(run_doctor(*s)) : std::nullopt; };
}

} // namespace troupe::tools::doctor
