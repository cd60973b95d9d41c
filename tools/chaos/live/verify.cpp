#include "tools/chaos/live/evidence.hpp"
#include "tools/chaos/live/live_run.hpp"
#include "tools/chaos/live/rest.hpp"
#include <algorithm>
#include <fmt/format.h>

// What is asked of the cluster at rest, and all that was seen of it put together.
namespace troupe::tools::chaos::live {

namespace {

constexpr std::uint64_t catch_up_ms = 30'000;
constexpr std::chrono::milliseconds look_limit{3'000};
const std::pair<const char*, std::string> looked_at[] = {{"nodes", "/api/v1/nodes"},
                                                         {"pods", pods_path},
                                                         {"configmaps", config_maps_path},
                                                         {"deployments", deployments_path},
                                                         {"namespaces", "/api/v1/namespaces"}};

} // namespace

/// Asks a server for everything that `waiting` counts, and all of them whether they are ready.
void live_run::look() {
  look_failed_.clear();
  auto server = any_server();
  for (auto& [name, path] : looked_at) {
    ++looks_;
    request ask{.path = path, .limit = look_limit};
    servers_->call(server, std::move(ask), [this, server, what = std::string(name)](const reply& r) {
      --looks_;
      auto* items = api::array_at(r.body, {"items"});
      if (!r.ok() || !items) {
        look_failed_ =
            fmt::format("the API server of {} does not respond to requests for {}", nodes_[server].name, what);
        return;
      }
      auto& all = seen_[what];
      all.clear();
      for (auto& item : *items)
        if (item.is_object()) all.push_back(item.get_object());
      if (what == "deployments") look_at_services();
    });
  }
  for (std::size_t n = 0; n < servers_->size(); ++n) {
    ++looks_;
    servers_->call(n, {.path = "/readyz", .limit = look_limit}, [this, n](const reply& r) {
      --looks_;
      if (!r.ok()) look_failed_ = fmt::format("the API server of {} is not ready", nodes_[n].name);
    });
  }
}

/// Between what the cluster says of its pods and what the kernel says of their processes.
std::vector<std::string> live_run::containers_waiting() const {
  auto pods = seen_.find("pods");
  // Processes of other machines are not seen.
  if (!containers() || !hosts_ || pods == seen_.end()) return {};
  std::vector<std::pair<std::string, std::string>> instances;
  for (std::uint64_t n = 1; n <= nodes_.size(); ++n)
    instances.emplace_back(nodes_[n - 1].name, hosts_->instance(n));
  return containers_off(pods->second, actors::runtime::living_containers(), instances);
}

std::string live_run::waiting() const {
  if (!look_failed_.empty()) return look_failed_;
  std::vector<std::string> names;
  for (auto& n : nodes_)
    names.push_back(n.name);
  auto all = waits_of(names, seen_);
  if (all.empty()) all = containers_waiting();
  if (insisting_ > 0) all.push_back(fmt::format("{} client requests have no response", insisting_));
  if (std::any_of(clients_.begin(), clients_.end(), [](auto& c) { return c.busy; }))
    all.push_back("a client is waiting for a response");
  return summary(std::move(all));
}

void live_run::verify() {
  // Harm to the host is reported even if another check has failed before.
  if (auto harm = hosts_ && !interrupted() ? hosts_->harm_to_bystanders() : ""; !harm.empty())
    report_.violation = report_.violation.empty() ? harm : harm + "; " + report_.violation;
  if (!report_.violation.empty()) return;
  if (!interrupted()) catch_up();
  if (interrupted()) {
    // Nobody waits for what the servers have still to tell: judged is what was seen.
    auto& record = records_[config_maps_type];
    last_revision_ = record.all().empty() ? 0 : record.told_from(record.all().begin()->first.first);
    std::erase_if(done_, [this](auto& w) { return w.at > last_revision_; });
    report_.unproven.push_back(fmt::format("the run was interrupted after {} ms", now_ms()));
  }
  judge();
}

/// Until the watches have told the last write of all, and with it everything before.
void live_run::catch_up() {
  const auto& path = config_maps_path;
  auto take = [this](const reply& r) { last_revision_ = revision_of(r.body); };
  request last{"POST", path, R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"end"}})"};
  insist(std::move(last), [=, this](const reply& r) {
    if (r.ok()) take(r);
    else insist({.path = path + "/end"}, take);
  });
  auto told = [this] { return last_revision_ > 0 && all_watched(last_revision_); };
  if (!go_on(told, catch_up_ms) && !interrupted())
    hold("watches", fmt::format("not all ConfigMap watches reached revision {}", last_revision_));
  static_cast<void>(go_on([this] { return !past_ && !next_gap(); }, catch_up_ms));
}

/// What was seen, put together. A check that has not seen enough is not one that held.
void live_run::judge() {
  auto not_proven = [this](const std::string& check, const std::string& why) {
    if (policies::chaos::checks(scenario_, check)) report_.unproven.push_back(fmt::format("{}: {}", check, why));
  };
  report_.revisions = static_cast<std::uint64_t>(last_revision_);
  for (auto& record : records_)
    hold("watches", record.verify());
  auto writes = judge_writes(records_[config_maps_type], last_revision_, done_, refused_);
  if (!writes) not_proven("writes", writes.error());
  else
    for (auto& f : *writes)
      hold(f.check, f.wrong);
  for (auto& f : judge_finalizers(records_[config_maps_type], released_ms_))
    hold(f.check, f.wrong);
  for (auto type : {pods_type, deployments_type, replica_sets_type})
    if (records_[type].gap(0)) {
      // What has changed unseen would look like a mistake of the controllers.
      for (auto check : {"bindings", "owners", "surge"})
        not_proven(check, fmt::format("not all changes of {} were delivered", watched_types[type].name));
      return;
    }
  auto objects = judge_objects(records_);
  for (auto& f : objects.wrong)
    hold(f.check, f.wrong);
  report_.pods_bound = objects.bound;
}

} // namespace troupe::tools::chaos::live
