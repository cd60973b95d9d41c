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

constexpr std::uint64_t reopen_ms = 300;
/// A server ends its watches itself; one that is silent for longer does not answer any more.
constexpr std::uint64_t watch_seconds = 8, silent_ms = 12'000;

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
  if (!writes) not_proven("writes", writes.error().message());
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

// Watches of a few types through every API server, which resume where they ended.

void live_run::watch_all() {
  records_.resize(std::size(watched_types));
  forgotten_.resize(std::size(watched_types));
  for (std::size_t type = 0; type < std::size(watched_types); ++type)
    for (std::size_t server = 0; server < servers_->size(); ++server) {
      auto& w = watchers_.emplace_back(std::make_unique<watcher>());
      w->type = type;
      w->server = server;
    }
}

void live_run::attend() {
  recover();
  for (auto& w : watchers_) {
    auto age = now_ms() - w->since_ms;
    if (w->open && age < silent_ms) continue;
    if (!w->open && w->since_ms > 0 && age < reopen_ms) continue;
    if (w->cancel) std::exchange(w->cancel, nullptr)();
    ++w->life;
    w->since_ms = now_ms();
    w->open = true;
    if (w->span) resume(*w);
    else list_for(*w);
  }
}

void live_run::list_for(watcher& w) {
  request what{.path = std::string(watched_types[w.type].path) + "?limit=1"};
  servers_->call(w.server, std::move(what), [this, &w, life = w.life](const reply& r) {
    if (life != w.life) return;
    w.open = false;
    if (!r.ok()) return;
    auto who = fmt::format("the watch of {} through {}", watched_types[w.type].name, nodes_[w.server].name);
    w.span = records_[w.type].begin(who, revision_of(r.body));
    w.since_ms = 0;
  });
}

void live_run::resume(watcher& w) {
  auto path = fmt::format("{}?watch=1&allowWatchBookmarks=true&timeoutSeconds={}&resourceVersion={}",
                          watched_types[w.type].path, watch_seconds, records_[w.type].upto(*w.span));
  auto line = [this, &w, life = w.life](json::object event) {
    if (life == w.life) told(w, std::move(event));
  };
  auto end = [&w, life = w.life](int status) {
    if (life != w.life) return;
    w.open = false;
    if (status == 410) w.span.reset();
  };
  w.cancel = servers_->watch(w.server, path, line, end);
}

void live_run::told(watcher& w, json::object event) {
  auto kind = api::string_at(event, {"type"});
  auto* o = api::object_at(event, {"object"});
  if (!o || !w.span) return;
  auto& record = records_[w.type];
  if (kind == "ERROR") {
    // What is too old is told no more: the next watch begins with a list.
    if (api::int_at(*o, {"code"}) == 410) w.span.reset();
    return;
  }
  auto revision = revision_of(*o);
  if (kind == "BOOKMARK") return hold("watches", record.reached(*w.span, revision));
  ++report_.watched;
  policies::chaos::change c{revision, key_of(watched_types[w.type].name, *o), nullptr};
  if (kind != "DELETED") c.value = std::make_shared<const std::string>(json::serialize(*o));
  hold("watches", record.told(*w.span, c, now_ms()));
}

bool live_run::all_watched(std::int64_t upto) const {
  return std::all_of(watchers_.begin(), watchers_.end(), [&](auto& w) {
    return w->span && (w->type != config_maps_type || records_[w->type].upto(*w->span) >= upto);
  });
}

// What no watch has told, because the servers that would have told it were gone: read from the store's past.

std::optional<live_run::past> live_run::next_gap() const {
  for (std::size_t type = 0; type < records_.size(); ++type)
    if (auto gap = records_[type].gap(forgotten_[type])) return past{type, 0, gap->first, gap->second, {}};
  return std::nullopt;
}

void live_run::recover() {
  if (past_) return;
  past_ = next_gap();
  if (!past_) return;
  auto who = fmt::format("the replay of {}", watched_types[past_->type].name);
  past_->span = records_[past_->type].begin(std::move(who), past_->next);
  list_past();
}

void live_run::list_past() {
  auto path = fmt::format("{}?resourceVersion={}&resourceVersionMatch=Exact", watched_types[past_->type].path,
                          past_->next);
  servers_->call(any_server(), {.path = std::move(path)}, [this](const reply& r) {
    auto& p = *past_;
    if (r.code == 410) {
      // Whoever needs it will say that it is missing.
      forgotten_[p.type] = p.upto;
      return past_.reset();
    }
    if (!r.ok()) return at(now_ms() + reopen_ms, [this] { list_past(); });
    auto state = state_of(watched_types[p.type].name, r.body);
    auto& record = records_[p.type];
    if (p.before)
      for (auto& c : changes_at(p.next, *p.before, state)) hold("watches", record.told(p.span, c, now_ms()));
    if (p.next > record.upto(p.span)) hold("watches", record.reached(p.span, p.next));
    p.before = std::move(state);
    if (p.next++ < p.upto) list_past();
    else past_.reset();
  });
}

} // namespace troupe::tools::chaos::live
