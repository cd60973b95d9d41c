#include "policies/api/json.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/runtime/image.hpp"
#include "tools/bench/progress.hpp"
#include "tools/client/system.hpp"
#include "tools/doctor/checks.hpp"
#include <fmt/format.h>
#include <map>
#include <sys/utsname.h>
#include <thread>

namespace troupe::tools::doctor {

namespace {

constexpr unsigned char probe_binary[] = {
#include TROUPE_PROBE_PROGRAM
};

constexpr const char* namespace_label = "troupe.dev/doctor";
constexpr std::chrono::milliseconds poll_interval{200};

/// The test pods of one run. The methods throw a `command_error` if the API fails or a signal arrives.
class traffic_test {
public:
  traffic_test(api_client& cluster, const rules::probe_options& options, std::vector<rules::node_probe>& probes,
               std::string namespace_path)
      : cluster_(cluster), options_(options), probes_(probes), path_(std::move(namespace_path)) {}

  void run() {
    const std::string_view binary(reinterpret_cast<const char*>(probe_binary), sizeof probe_binary);
    unwrap(cluster_.post(path_ + "/configmaps", api::json::serialize(rules::probe_config_map(binary))));
    // Admission rejects pods until the namespace has its default ServiceAccount.
    for (const auto end = kubectl::in(options_.timeout); !cluster_.get(path_ + "/serviceaccounts/default");)
      if (!pause(end)) throw command_error("the test namespace got no ServiceAccount; is the controller manager down?");
    run_pods("echo", {}, "Running", [](rules::node_probe& probe, const api::json::object& pod) {
      probe.echo_address = api::string_at(pod, {"status", "podIP"});
    });
    std::vector<std::string> targets;
    for (const auto& probe : probes_)
      if (!probe.echo_address.empty()) targets.push_back(probe.echo_address);
    run_pods("send", targets, "Succeeded", [&](rules::node_probe& probe, const api::json::object& pod) {
      const auto log = fmt::format("{}/pods/{}/log", path_, api::string_at(pod, {"metadata", "name"}));
      const auto response = cluster_.send("GET", log, {});
      probe.output = response ? response->body : response.error().message;
    });
  }

private:
  /// Returns false if the deadline has passed.
  static bool pause(kubectl::deadline end) {
    std::this_thread::sleep_for(poll_interval);
    if (bench::interrupted()) throw command_error("the command was interrupted");
    return std::chrono::steady_clock::now() < end;
  }

  /// Runs a pod on each node that takes part, and calls `on_phase` when it reaches `phase`. Other nodes are skipped.
  void run_pods(std::string_view role, const std::vector<std::string>& targets, std::string_view phase,
                const std::function<void(rules::node_probe&, const api::json::object&)>& on_phase) {
    std::map<std::string, rules::node_probe*, std::less<>> pending;
    for (auto& probe : probes_) {
      if (!probe.skipped.empty()) continue;
      const auto name = fmt::format("{}-{}", role, pending.size());
      unwrap(cluster_.post(path_ + "/pods", api::json::serialize(rules::probe_pod(name, probe, targets, options_))));
      pending[name] = &probe;
    }
    const auto skip = [](rules::node_probe& probe) {
      probe.skipped = "the test pod did not run";
      probe.fix = "Check the node, set another --image, or raise --timeout.";
    };
    bench::progress progress;
    for (const auto end = kubectl::in(options_.timeout); !pending.empty() && pause(end);) {
      progress.say(fmt::format("Checking pod traffic: waiting for the {} pods of {} nodes", role, pending.size()));
      const auto pods = unwrap(cluster_.get(path_ + "/pods"));
      for (const auto& pod : api::list_at(pods, {"items"})) {
        const auto found = pending.find(api::string_at(pod, {"metadata", "name"}));
        if (found == pending.end()) continue;
        auto& probe = *found->second;
        const auto problem = rules::probe_pod_problem(pod.as_object());
        probe.detail = problem.text;
        if (api::string_at(pod, {"status", "phase"}) == phase)
          on_phase(probe, pod.as_object());
        else if (problem.is_final)
          skip(probe);
        else
          continue;
        pending.erase(found);
      }
    }
    for (const auto& [name, probe] : pending)
      skip(*probe);
  }

  api_client& cluster_;
  const rules::probe_options& options_;
  std::vector<rules::node_probe>& probes_;
  std::string path_;
};

/// Returns a finding if the namespace remains.
rules::findings delete_namespace(api_client& cluster, const std::string& name, std::chrono::seconds timeout) {
  const auto path = "/api/v1/namespaces/" + name;
  bench::progress progress;
  progress.say("Checking pod traffic: deleting the test pods");
  auto response = cluster.remove(path);
  for (const auto end = kubectl::in(timeout); response && std::chrono::steady_clock::now() < end;) {
    std::this_thread::sleep_for(poll_interval);
    response = cluster.get(path);
  }
  if (!response && response.error().code == 404) return {};
  return {{"pod-traffic", rules::verdict::warning, "The test namespace " + name + " may still exist",
           "Run 'kubectl delete namespace " + name + "'.", response ? "" : response.error().message}};
}

} // namespace

rules::findings examine_pod_traffic(api_client& cluster, rules::probe_options options) {
  utsname system{};
  ::uname(&system);
  options.architecture = policies::oci::platform_of_machine(system.machine).architecture;
  const auto name = "troupe-doctor-" + kubectl::random_suffix();
  bool may_exist = false;
  rules::findings out;
  try {
    auto probes = rules::plan_probes(api::list_at(unwrap(cluster.get("/api/v1/nodes")), {"items"}), options);
    if (std::ranges::any_of(probes, [](const auto& probe) { return probe.skipped.empty(); })) {
      bench::catch_signals();
      const api::json::object metadata{{"name", name}, {"labels", api::json::object{{namespace_label, "true"}}}};
      const auto created = cluster.post(
          "/api/v1/namespaces",
          api::json::serialize(api::json::object{{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", metadata}}));
      may_exist = created || created.error().code / 100 != 4; // A request that timed out may have succeeded.
      unwrap(created);
      traffic_test(cluster, options, probes, "/api/v1/namespaces/" + name).run();
    }
    out = rules::check_pod_traffic(probes);
  } catch (const command_error& error) {
    out.push_back({"pod-traffic", rules::verdict::skipped, "Cannot run the test pods",
                   "Run the command again with permission to create namespaces, ConfigMaps and pods.", error.what()});
  }
  if (may_exist) rules::append(out, delete_namespace(cluster, name, options.timeout));
  return out;
}

} // namespace troupe::tools::doctor
