#include "tools/chaos/liveness.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::tools::chaos {

namespace {

constexpr std::uint64_t liveness_poll_ms = 1'000, probe_retry_ms = 250;
constexpr caf::timespan probe_request_timeout = std::chrono::seconds(4);

std::string progress_probe_name(std::uint16_t number) { return fmt::format("progress-{}", number); }
std::uint16_t progress_probe_port(std::uint16_t number) { return static_cast<std::uint16_t>(20'000 + number); }

/// A silent node stays Ready for longer than the probe may take, so the pod is restricted to the intact `nodes`.
json::object progress_pod(const std::string& name, const json::array& nodes) {
  auto pod = app_template(name, main_container("probe:1"));
  pod["apiVersion"] = "v1";
  pod["kind"] = "Pod";
  api::ensure_object(pod, {"metadata"})["name"] = name;
  api::ensure_object(pod, {"metadata"})["namespace"] = "default";
  json::object term;
  term["matchExpressions"].emplace_array().push_back(
      json::object{{"key", "kubernetes.io/hostname"}, {"operator", "In"}, {"values", nodes}});
  auto& required =
      api::ensure_object(pod, {"spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"});
  required["nodeSelectorTerms"].emplace_array().push_back(std::move(term));
  return pod;
}

json::object progress_service(const std::string& name, std::uint16_t port) {
  json::object spec;
  spec["selector"].emplace_object()["app"] = name;
  spec["ports"].emplace_array().push_back(json::object{{"port", port}, {"targetPort", 80}});
  return manifest("v1", "Service", name, "default", std::move(spec));
}

bool proxy_has_endpoint(const actors::simulation::host* process, std::uint16_t port) {
  return process && std::ranges::any_of(process->services().rules, [port](const auto& rule) {
           return rule.first.port == port && !rule.second.endpoints.empty();
         });
}

bool dns_has_service(const actors::simulation::host* process, const std::string& name) {
  if (!process || !process->services().names) return false;
  const auto& by_namespace = process->services().names->services;
  const auto found = by_namespace.find("default");
  return found != by_namespace.end() && found->second.contains(name);
}

policies::chaos::problem_list problems_on_hosts(const actors::simulation::world& world,
                                                const std::function<bool(std::uint64_t)>& is_included) {
  policies::chaos::problem_list out;
  for (std::uint64_t node = 1; node <= world.size(); ++node) {
    if (!world.at(node) || !is_included(node)) continue;
    for (auto& problem : actors::health::problems_of(world.at(node)->system())) {
      problem.node = world.name(node);
      out.push_back(std::move(problem));
    }
  }
  return out;
}

} // namespace

void liveness_checker::begin_lasting_faults(fault_injector& injector) {
  const auto& phase = run_.scenario().lasting;
  begin_ms_ = run_.now_ms();
  recovery_ms_ = run_.results().faults.empty() ? 0 : phase.progress_ms;
  injector.heal();
  components_.resize(run_.world().size());
  std::vector<std::uint64_t> leaders;
  const auto held = current_leaders();
  for (const auto& record : admin_.records()) {
    components_.at(record.id - 1) = record.components();
    for (const auto& each : held)
      if (each.second.first == record.name) leaders.push_back(record.id);
  }
  lasting_ = unreported_ = policies::chaos::plan_lasting_faults(
      run_.scenario(), {components_, members_.current().voters, leaders}, run_.results().seed);
  if (lasting_.empty()) run_.results().skipped.emplace_back("lasting faults: the cluster needs each of its hosts");
  for (const auto& each : lasting_)
    injector.begin_lasting(each);
  start_probe(0);
  check_problems();
}

bool liveness_checker::is_intact(std::uint64_t node) const {
  return std::ranges::find(lasting_, node, &policies::chaos::fault::node) == lasting_.end();
}

std::vector<std::uint64_t> liveness_checker::intact_with(policies::cluster::component wanted) const {
  std::vector<std::uint64_t> out;
  for (std::uint64_t node = 1; node <= components_.size(); ++node)
    if (is_intact(node) && components_[node - 1].has(wanted)) out.push_back(node);
  return out;
}

void liveness_checker::start_probe(std::uint16_t number) {
  using actors::apiserver::admin, actors::apiserver::create;
  const auto& phase = run_.scenario().lasting;
  const auto deadline_ms = run_.now_ms() + phase.progress_ms;
  if (deadline_ms > begin_ms_ + phase.for_ms) return;
  const auto servers = intact_with(policies::cluster::component::apiserver);
  // Each attempt has its own name, so only an acknowledged write counts.
  for (const auto server : servers)
    send_until_accepted(server, "a write", [this] {
      return create(admin(), config_maps, config_map_with_data(fmt::format("write-{}", run_.next_token()), "default"));
    });
  const auto name = progress_probe_name(number);
  const auto chosen = servers.at(run_.chance().below(servers.size()));
  send_until_accepted(chosen, "creating the Service", [object = progress_service(name, progress_probe_port(number))] {
    return create(admin(), {"", "v1", "services"}, object);
  });
  json::array nodes;
  for (const auto node : intact_with(policies::cluster::component::kubelet))
    nodes.emplace_back(run_.world().name(node));
  if (!nodes.empty())
    send_until_accepted(chosen, "creating the pod",
                        [object = progress_pod(name, nodes)] { return create(admin(), {"", "v1", "pods"}, object); });
  run_.at(deadline_ms, [this, number] {
    check_probe(number);
    start_probe(static_cast<std::uint16_t>(number + 1));
  });
}

void liveness_checker::send_until_accepted(std::uint64_t server, const std::string& label,
                                           const std::function<actors::apiserver::call_ptr()>& make_request) {
  const auto key = fmt::format("{} through {}", label, run_.world().name(server));
  pending_requests_.try_emplace(key, "no response");
  const auto retry = [=, this](const std::string& reason) {
    pending_requests_[key] = reason;
    run_.at(run_.now_ms() + probe_retry_ms, [=, this] { send_until_accepted(server, label, make_request); });
  };
  auto* process = run_.world().at(server);
  if (!process || !process->node()) return retry("the process is not running");
  run_.send(*process, make_request(), probe_request_timeout, [this, key, retry](const api_reply* response) {
    if (response && (response->ok() || response->code == 409))
      pending_requests_.erase(key);
    else
      retry(response ? fmt::format("{}: {}", response->code, response->message()) : "no response");
  });
}

void liveness_checker::check_probe(std::uint16_t number) {
  const auto name = progress_probe_name(number);
  const auto& world = run_.world();
  policies::chaos::probe_progress probe{pending_requests_, !intact_with(policies::cluster::component::kubelet).empty()};
  if (const auto* pod = run_.store().stored("pods", name)) {
    probe.pod_node = api::string_at(*pod, {"spec", "nodeName"});
    probe.pod_runs = api::string_at(*pod, {"status", "phase"}) == "Running";
  }
  for (const auto node : intact_with(policies::cluster::component::proxy))
    if (!proxy_has_endpoint(world.at(node), progress_probe_port(number)))
      probe.outdated_proxies.push_back(world.name(node));
  for (const auto node : intact_with(policies::cluster::component::dns))
    if (!dns_has_service(world.at(node), name)) probe.outdated_dns.push_back(world.name(node));
  if (const auto missing = missing_progress(probe); !missing.empty())
    report_violation("progress", fmt::format("the probe {} did not finish in time: {}", name, missing));
}

policies::chaos::problem_list liveness_checker::visible_problems() const {
  const auto& world = run_.world();
  const auto servers = intact_with(policies::cluster::component::apiserver);
  return problems_on_hosts(world, [&](std::uint64_t node) {
    const auto is_linked = [&](std::uint64_t id) { return world.at(id) && world.at(id)->has_link_to(node); };
    return is_intact(node) || (!world.at(node)->port()->paused && std::ranges::any_of(servers, is_linked));
  });
}

void liveness_checker::check_problems() {
  const auto& spec = run_.scenario();
  const auto elapsed_ms = run_.now_ms() - begin_ms_;
  const bool is_due = elapsed_ms >= spec.lasting.detection_ms;
  auto seen = visible_problems();
  std::erase_if(unreported_, [&](const auto& each) { return missing_report(each, seen, spec.cluster).empty(); });
  if (is_due && !unreported_.empty())
    report_violation("detection", missing_report(unreported_.front(), seen, spec.cluster));
  std::erase_if(seen, [&](const policies::health::listed_problem& problem) {
    const auto age_ms = static_cast<std::uint64_t>(problem.age.count()) * 1'000;
    return !is_due && elapsed_ms < recovery_ms_ + age_ms;
  });
  report_violation("detection", wrong_blame(lasting_, seen, spec.cluster));
  run_.at(run_.now_ms() + liveness_poll_ms, [this] { check_problems(); });
}

std::string liveness_checker::uncleared_problems() const {
  const auto all = problems_on_hosts(run_.world(), [](std::uint64_t) { return true; });
  return policies::chaos::wrong_blame({}, all, run_.scenario().cluster);
}

void liveness_checker::report_violation(const std::string& check, const std::string& verdict) {
  if (verdict.empty()) return;
  std::set<std::string> faults, leaders;
  for (const auto& each : lasting_)
    faults.insert(policies::chaos::describe(each, run_.scenario().cluster));
  for (const auto& [name, holder] : current_leaders())
    leaders.insert(name + "=" + holder.first);
  run_.hold(check, fmt::format("after {} of lasting faults, {}. Faults: {}. Leaders: {}. Problems: {}",
                               policies::chaos::duration_text(run_.now_ms() - begin_ms_), verdict,
                               troupe::text::join(faults, ", "), troupe::text::join(leaders, ", "),
                               policies::chaos::describe_problems(visible_problems())));
}

policies::chaos::leaderships liveness_checker::current_leaders() const {
  policies::chaos::leaderships out;
  if (const auto leader = members_.current().leader; leader != 0)
    out["store"] = {run_.world().name(leader), static_cast<std::int64_t>(members_.terms())};
  for (const auto* lease : run_.store().objects("leases.coordination.k8s.io/kube-system")) {
    const std::string name(api::string_at(*lease, {"metadata", "name"}));
    if (std::ranges::any_of(policies::cluster::component_table(), [&](const auto& row) { return row.lease == name; }))
      out[name] = {std::string(api::string_at(*lease, {"spec", "holderIdentity"})),
                   api::int_at(*lease, {"spec", "leaseTransitions"})};
  }
  return out;
}

void liveness_checker::forbid_failovers(const policies::chaos::leaderships& before) {
  auto now = current_leaders();
  run_.hold("leaders", policies::chaos::failover_between(before, now));
  auto errors = problems_on_hosts(run_.world(), [](std::uint64_t) { return true; });
  std::erase_if(errors, [](const auto& problem) { return problem.warning; });
  run_.hold("detection", policies::chaos::wrong_blame({}, errors, run_.scenario().cluster));
  run_.at(run_.now_ms() + liveness_poll_ms, [this, held = std::move(now)] { forbid_failovers(held); });
}

} // namespace troupe::tools::chaos
