#include "tools/chaos/live/live_run.hpp"
#include "net/http/loop.hpp"
#include "policies/diagnostics/chaos/faults.hpp"
#include "tools/client/api_client.hpp"
#include "tools/client/endpoint.hpp"
#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fmt/format.h>

namespace troupe::tools::chaos::live {

namespace chaos = policies::chaos;
using std::chrono::milliseconds;

namespace {

constexpr std::uint64_t restart_ms = 5'000, look_every_ms = 500, repeat_ms = 300;
constexpr std::uint64_t order_ms_min = 1'000; ///< for a node to hear of a fault, however short
constexpr const char* unseen = "not checked yet";
constexpr std::uint16_t api_port = 6443;
/// What no production code does on purpose, whatever its disk says.
constexpr int crashes[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT};

constexpr int tries_max = 100;
constexpr std::chrono::milliseconds retry_delay{100};

} // namespace

live_run::live_run(const chaos::scenario& what, std::uint64_t seed, live_options options)
    : scenario_run(what, seed, load_namespace), options_(std::move(options)) {
  report_.live = true;
}

live_run::~live_run() {
  for (auto& w : watchers_)
    if (w->cancel) w->cancel();
  servers_.reset();
  pages_.reset();
  if (loop_) loop_->stop();
}

std::uint64_t live_run::now_ms() const {
  return static_cast<std::uint64_t>(
    std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - start_).count());
}

void live_run::skip(const std::string& what) {
  if (std::find(report_.skipped.begin(), report_.skipped.end(), what) == report_.skipped.end())
    report_.skipped.push_back(what);
}

void live_run::step() {
  if (servers_) servers_->wait(milliseconds(5));
  if (pages_) pages_->wait(milliseconds(0));
  run_due_timers();
  supervise();
  attend();
  work();
}

bool live_run::go_on(const std::function<bool()>& until, std::uint64_t limit_ms) {
  for (auto end = now_ms() + limit_ms; now_ms() < end && report_.violation.empty() && !interrupted(); step())
    if (until()) return true;
  return false;
}

/// A process that ends by itself is started again, as a service manager does it.
void live_run::supervise() {
  for (auto node : begun_) {
    if (hosts_->running(node)) continue;
    if (hosts_->down(node)) {
      ended_ms_.erase(node);
      continue;
    }
    auto [at, fresh] = ended_ms_.try_emplace(node, now_ms());
    if (fresh && !hosts_->disk_is_full(node))
      for (int number : crashes)
        if (hosts_->ended(node) == 128 + number)
          violated(fmt::format("the process on {} crashed with signal {}: {}", hosts_->name(node), number,
                               hosts_->last_words(node)));
    // What a fault has killed is back as soon as that ends.
    if (hosts_->ended(node) != 128 + SIGKILL && now_ms() < at->second + restart_ms) continue;
    ended_ms_.erase(at);
    if (auto ok = hosts_->start(node, again(node)); !ok) violated(ok.error().message());
  }
}

words live_run::again(std::uint64_t node) const {
  return {node == 1 ? "up" : "node", "--data-dir", hosts_->data(node), "--runtime",
          std::string(chaos::text(scenario_.cluster.pods)), "--log-level", "warning", "--allow-chaos"};
}

bool live_run::answers(std::size_t server) {
  return ask(server, {.path = "/readyz", .limit = milliseconds(1'000)}).code == 200;
}

error_or<> live_run::await(std::uint64_t node, const std::string& what, const std::function<bool()>& until) {
  for (auto end = now_ms() + scenario_.ready_ms; now_ms() < end;) {
    if (until()) return {};
    if (!hosts_->running(node) || interrupted()) break;
    servers_->wait(milliseconds(100));
  }
  return failure(fmt::format("{}: {} did not happen: {}", hosts_->name(node), what, hosts_->last_words(node)));
}

error_or<> live_run::add_server(std::uint64_t node) {
  auto to = resolve({.kubeconfig = hosts_->data(1) + "/kubeconfig"});
  if (!to) return failure(to.error());
  to->host = address_of(node);
  to->port = api_port;
  return servers_->add(*to);
}

error_or<> live_run::start_cluster() {
  if (scenario_.cluster.random_placement)
    return failure("the live engine cannot start a random placement: use --engine sim, or remove cluster.placement");
  if (scenario_.cluster.tiny_limits)
    return failure("the live engine cannot lower limits: use --engine sim, or remove cluster.limits");
  if (!scenario_.features.empty())
    return failure("the live engine cannot combine features: use --engine sim, or remove features");
  if (scenario_.cluster.shards > 1)
    return failure("the live engine cannot add shards: use --engine sim, or remove cluster.shards");
  const auto described = chaos::document_of(scenario_);
  for (const auto* name : {"bursts", "competingPods", "oneShotJobs", "revocations", "unusualValues", "secrets",
                           "rotations", "settingChanges"})
    if (api::find(described, {"workload", name}))
      return failure(fmt::format("the live engine cannot run workload.{}: use --engine sim, or remove it", name));
  if (containers() && options_.image.empty())
    return failure("containers need an image: pass it with --image, or create one with tools/sample/make-image");
  if (!options_.kubeconfig.empty()) return find_cluster();
  auto plan = chaos::plan_faults(scenario_, report_.seed);
  bool small = std::any_of(plan.begin(), plan.end(), [](auto& f) { return f.what == chaos::fault_kind::full_disk; });
  auto made = hosts::make(scenario_.cluster, small);
  if (!made) return failure(made.error());
  hosts_ = std::move(*made);
  for (std::uint64_t n = 1; n <= hosts_->size(); ++n) {
    if (std::ranges::none_of(plan, [n](auto& f) { return f.what == chaos::fault_kind::power && f.node == n; }))
      continue;
    if (const auto added = hosts_->add_loop_disk(n); !added)
      fmt::print(stderr, "Warning: {} keeps unsynced data in a power fault: {}\n", hosts_->name(n), added.error());
  }
  for (std::uint64_t n = 1; n <= hosts_->size(); ++n)
    nodes_.push_back({hosts_->name(n), address_of(n), api_port});
  hosts_->at_bridge([this] { loop_ = net::http::loop::start("chaos"); });
  servers_ = std::make_unique<api_servers>(loop_);
  for (std::uint64_t n = 1; n <= hosts_->size(); ++n)
    if (auto ok = load_image(n); !ok) return ok;
  if (auto ok = hosts_->start(1, again(1)); !ok) return ok;
  auto configured = [this] { return std::filesystem::exists(hosts_->data(1) + "/kubeconfig"); };
  if (auto ok = await(1, "its kubeconfig", configured); !ok) return ok;
  if (auto ok = add_server(1); !ok) return ok;
  if (auto ok = await(1, "the start of its API", [this] { return answers(0); }); !ok) return ok;
  for (std::uint64_t n = 2; n <= hosts_->size(); ++n) {
    const bool master = n <= scenario_.cluster.control_plane;
    const std::string roles = master ? "control-plane,worker" : "worker";
    auto token = hosts_->call(1, {"token", "create", "--data-dir", hosts_->data(1), "--roles", roles});
    if (!token) return failure(token.error());
    token->erase(token->find_last_not_of(" \t\r\n") + 1);
    auto arguments = again(n);
    arguments.insert(arguments.end(), {"--join", token->substr(token->find_last_of(" \n") + 1), "--roles", roles});
    if (auto ok = hosts_->start(n, arguments); !ok) return ok;
    if (!master) continue;
    if (auto ok = add_server(n); !ok) return ok;
    if (auto ok = await(n, "the start of its API", [this, n] { return answers(n - 1); }); !ok) return ok;
  }
  for (std::uint64_t n = 1; n <= hosts_->size(); ++n)
    begun_.insert(n);
  return {};
}

void live_run::plan_faults() {
  if (scenario_.lasting.for_ms > 0) skip("lasting faults: only the simulation checks progress and detection");
  if (scenario_.forbids_failovers) skip("the check for failovers: only the simulation has it");
  for (auto& f : chaos::plan_faults(scenario_, report_.seed)) {
    auto text = chaos::describe(f, [this](std::uint64_t node) { return nodes_[node - 1].name; });
    auto orders = orders_of(f, nodes_);
    bool ordered = !hosts_;
    auto why = orders ? std::string() : orders.error().message();
    if (hosts_) {
      auto possible = actions_for(f, hosts_->id(), hosts_->size(), hosts_->support());
      why = possible ? "" : possible.error().message();
      ordered = possible && possible->injected_by_node;
      if (f.what == chaos::fault_kind::full_disk && f.node > scenario_.cluster.control_plane)
        why = "only the simulation fills a worker's disk";
    }
    if (!why.empty()) {
      skip(fmt::format("the fault {}: {}", chaos::text(f.what), why));
      continue;
    }
    auto from = report_.begin_ms + f.at_ms;
    report_.timeline.push_back(text);
    report_.faults.push_back({from, from + f.for_ms, text});
    if (ordered)
      at(from, [this, text, orders = std::move(*orders), until = from + std::max(f.for_ms, order_ms_min)] {
        for (auto& o : orders) order(o, text, until);
      });
    if (!hosts_) continue;
    at(from, [this, f, text] {
      if (auto ok = hosts_->begin(f, text); !ok) skip(fmt::format("{}: {}", text, ok.error()));
    });
    at(from + f.for_ms, [this, f, text] { hosts_->end(f, text); });
  }
}

void live_run::come_to_rest() {
  std::uint64_t next = 0;
  auto at_rest = [&] {
    if (looks_ == 0 && now_ms() >= next) {
      next = now_ms() + look_every_ms;
      auto what = waiting();
      if (what.empty()) return true;
      if (what != unseen) report_.waited = std::move(what);
      look();
    }
    return false;
  };
  look_failed_ = unseen;
  if (!go_on(at_rest, scenario_.converge_ms) && !interrupted())
    hold("convergence", "the cluster did not converge after the last fault: " + waiting());
  report_.rest_ms = now_ms() - report_.end_ms;
}

error_or<report> live_run::run() {
  auto no_begin = [](const std::string& why) {
    return failure(interrupted() ? "interrupted before the run began" : why);
  };
  if (auto ok = start_cluster(); !ok) return no_begin(ok.error().message());
  std::uint64_t next = 0;
  auto ready = [&] {
    if (looks_ > 0 || now_ms() < next) return false;
    next = now_ms() + look_every_ms;
    if (look_failed_.empty() && waiting().empty()) return true;
    look();
    return false;
  };
  if (!go_on(ready, scenario_.ready_ms)) return no_begin("the cluster did not become ready: " + waiting());
  if (auto ok = make_room(); !ok) return no_begin(ok.error().message());
  watch_all();
  if (!go_on([this] { return all_watched(1); }, scenario_.ready_ms)) return no_begin("the watches did not start");
  report_.begin_ms = last_write_ms_ = now_ms();
  prepare_load();
  plan_faults();
  go_on([this] { return now_ms() >= report_.begin_ms + scenario_.run_ms; }, scenario_.run_ms + 1'000);
  report_.end_ms = now_ms();
  working_ = false;
  if (!interrupted()) {
    sweep();
    come_to_rest();
  }
  verify();
  if (auto ok = clear_room(); !ok) skip(ok.error().message());
  report_.virtual_ms = now_ms();
  report_.real_seconds = static_cast<double>(now_ms()) / 1'000;
  return report_;
}

std::int64_t revision_of(const api::json::object& o) {
  return std::strtoll(std::string(api::string_at(o, {"metadata", "resourceVersion"}, "0")).c_str(), nullptr, 10);
}

/// Makes a node inject a fault into itself. Retries until an API server forwards the request or the time is over.
void live_run::order(node_order what, const std::string& text, std::uint64_t until_ms) {
  if (now_ms() + repeat_ms > until_ms) return skip(text + ": no API server could forward it in time");
  what.for_ms = until_ms - now_ms();
  request ask{.method = "POST", .path = order_path(what), .body = "{}", .limit = std::chrono::milliseconds(2'000)};
  // A node with a server needs no link to hear it.
  auto server = any_server();
  for (std::size_t n = 0; n < servers_->size(); ++n)
    if (nodes_[n].name == what.node && chance_.percent(70)) server = n;
  servers_->call(server, std::move(ask), [=, this](const reply& r) {
    if (r.ok() || (r.code == 0 && r.sent)) return; // What may have been heard is not said twice.
    if (r.code == 400) return skip(fmt::format("{}: {}", text, api::string_at(r.body, {"message"})));
    at(now_ms() + repeat_ms, [=, this] { order(what, text, until_ms); });
  });
}

// The cluster of a run that makes none, and the place for the load in any.

error_or<> live_run::find_cluster() {
  auto to = resolve({.kubeconfig = options_.kubeconfig, .context = options_.context});
  if (!to) return failure(to.error());
  auto api = api_client::connect(*to);
  if (!api) return failure(api.error());
  auto known = (*api)->get("/troupe/v1/nodes"), faults = (*api)->get("/troupe/v1/chaos/faults");
  if (!known || !faults) return failure(known ? faults.error().message : known.error().message);
  auto chosen = choose_nodes(*known, *faults, scenario_.cluster);
  if (!chosen) return failure(chosen.error());
  nodes_ = std::move(*chosen);
  // The nodes have it, or know where to get it.
  if (containers()) image_ = options_.image;
  loop_ = net::http::loop::start("chaos");
  servers_ = std::make_unique<api_servers>(loop_);
  for (std::uint64_t n = 0; n < scenario_.cluster.control_plane; ++n) {
    to->host = nodes_[n].address;
    to->port = nodes_[n].api_port;
    if (auto ok = servers_->add(*to); !ok) return ok;
  }
  return {};
}

reply live_run::ask(std::size_t server, request what) {
  auto got = std::make_shared<std::optional<reply>>();
  servers_->call(server, std::move(what), [got](const reply& r) { *got = r; });
  while (!*got) servers_->wait(std::chrono::milliseconds(20));
  return **got;
}

/// Until a server answers with that code; false if none does in time.
bool live_run::ask_until(const request& what, int code) {
  for (auto end = now_ms() + scenario_.ready_ms; now_ms() < end && !interrupted(); servers_->wait(retry_delay))
    if (ask(any_server(), what).code == code) return true;
  return false;
}

/// Whatever a run before has left goes, and pods may be made.
error_or<> live_run::make_room() {
  if (auto ok = clear_room(); !ok) return ok;
  // That it is there already is as good as an answer that it was made.
  request create{"POST", "/api/v1/namespaces", json::serialize(manifest("v1", "Namespace", load_namespace))};
  for (auto n = 0; n < tries_max && ask(any_server(), create).code != 409; ++n) servers_->wait(retry_delay);
  if (!ask_until({.path = load_path + "/serviceaccounts/default"}, 200))
    return failure("the namespace " + load_namespace + " has no default service account");
  return {};
}

error_or<> live_run::clear_room() {
  // A cluster of our own is new, and ends with the run.
  if (hosts_) return {};
  static_cast<void>(ask(any_server(), {"DELETE", load_path, {}}));
  if (!ask_until({.path = load_path}, 404))
    return failure("the namespace " + load_namespace + " was not deleted in time");
  return {};
}

namespace {

constexpr std::uint64_t ask_every_ms = 500;
constexpr std::chrono::milliseconds patience{2'000};

} // namespace

std::vector<leader> leaders_in(const api::json::object& status) {
  std::vector<leader> out;
  using items = api::list_view<api::view>;
  for (const auto node : items(api::find(status, {"nodes"})))
    for (const auto shard : items(api::find(node.document(), {"shards"}))) {
      const auto number = [&](std::string_view key) {
        return static_cast<std::uint64_t>(api::int_at(shard.document(), {key}));
      };
      if (number("shard") == 0 && api::bool_at(shard.document(), {"leading"}))
        out.push_back({number("term"), number("self"), std::string(api::string_at(node.document(), {"name"}))});
    }
  return out;
}

/// Terms that are shorter than the time between two questions are not seen.
void live_run::ask_who_leads() {
  request what{.path = "/troupe/v1/inspect/store", .limit = patience};
  servers_->call(any_server(), std::move(what), [this](const reply& r) {
    for (auto& l : leaders_in(r.body)) {
      hold("leaders", leaders_.leads(l.term, l.node));
      if (l.term <= newest_term_) continue;
      newest_term_ = l.term;
      report_.leaders.emplace_back(now_ms(), l.name);
    }
    report_.terms = leaders_.terms();
    at(now_ms() + ask_every_ms, [this] { ask_who_leads(); });
  });
}

} // namespace troupe::tools::chaos::live
