#include "actors/diagnostics/simulation/machine.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_join.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/framework/base/spawn.hpp"
#include "policies/text/error.hpp"
#include <set>
#include <utility>

namespace troupe::actors::simulation {

bool memory_disk::exists(const path& file) { return files_.contains(file.native()) || !list(file).value().empty(); }

error_or<std::string> memory_disk::load(const path& file) {
  const auto found = files_.find(file.native());
  if (found == files_.end()) return troupe::failure("open " + file.string() + ": No such file or directory");
  return found->second.content;
}

std::optional<std::int64_t> memory_disk::stamp(const path& file) {
  const auto found = files_.find(file.native());
  return found == files_.end() ? std::nullopt : std::optional(found->second.stamp);
}

error_or<std::vector<std::string>> memory_disk::list(const path& directory) {
  const auto prefix = directory.native() + "/";
  std::set<std::string> names;
  for (auto at = files_.lower_bound(prefix); at != files_.end() && at->first.starts_with(prefix); ++at)
    names.insert(at->first.substr(prefix.size(), at->first.find('/', prefix.size()) - prefix.size()));
  return std::vector<std::string>(names.begin(), names.end());
}

error_or<> memory_disk::begin_change(const path& file) {
  if (!changes_left_) return {};
  if (*changes_left_ > 0) {
    --*changes_left_;
    return {};
  }
  if (const auto failed = std::exchange(power_failed_, nullptr)) failed();
  return troupe::failure("write " + file.string() + ": the power has failed");
}

error_or<> memory_disk::save_private(const path& file, std::string_view content) {
  return begin_change(file).map([&] {
    auto& saved = files_[file.native()];
    if (saved.content != content) saved.previous = std::exchange(saved.content, content);
    saved.stamp = ++changes_;
  });
}

error_or<> memory_disk::remove(const path& file) {
  if (!exists(file)) return {};
  return begin_change(file).map([&] {
    std::erase_if(files_, [&](const auto& each) { return (each.first + "/").starts_with(file.native() + "/"); });
  });
}

void memory_disk::fail_power_after(std::uint64_t count, std::function<void()> failed) {
  changes_left_ = count;
  power_failed_ = std::move(failed);
}

void memory_disk::damage(const path& file, file_fault kind, policies::chaos::chance& random) {
  auto& saved = files_.at(file.native());
  saved.stamp = ++changes_;
  const auto position = random.below(saved.content.size());
  if (kind == file_fault::emptied) saved.content.clear();
  if (kind == file_fault::truncated) saved.content.resize(position);
  if (kind == file_fault::corrupted && !saved.content.empty()) saved.content[position] ^= 1;
  if (kind == file_fault::outdated && !saved.previous.empty()) saved.content = saved.previous;
  if (kind == file_fault::deleted) files_.erase(file.native());
}

namespace {

constexpr auto simulated_disk_bytes = std::uint64_t{1} << 40;

using https_call_actor = caf::typed_actor<
    /// Sends the request. Responds when the call has ended, or at its timeout.
    caf::replies_to<call_atom>::with<bool>,
    /// From the network: the call has ended.
    caf::reacts_to<close_atom>>;

struct https_call_state {
  static inline const char* name = "https_call";
  std::optional<response_promise<bool>> promise;
};

https_call_actor::behavior_type https_call(stateful<https_call_state, https_call_actor::base>* self,
                                           caf::timespan timeout,
                                           const std::function<void(const weak_handle<https_call_actor>&)>& send) {
  const auto finish = [self] {
    self->state.promise.value().deliver(true);
    self->quit();
  };
  return {[=](call_atom) -> caf::result<bool> {
            self->after("timeout", timeout, finish);
            send(https_call_actor(self));
            return self->state.promise.emplace(self->make_promise<bool>());
          },
          [finish](close_atom) { finish(); }};
}

task<error_or<cluster::cluster_response>> result_of(actor_core& caller, https_call_actor call,
                                                    std::shared_ptr<error_or<cluster::cluster_response>> result) {
  constexpr caf::timespan timeout = std::chrono::hours(1);
  co_await send_request(caller, call, timeout, call_atom::value);
  co_return *result;
}

guarded_clock::sources clock_sources(const machine& hardware, const std::function<network::moment()>& uptime) {
  using std::chrono::duration_cast;
  return {[&hardware, uptime] { return begin_of_time + duration_cast<api::duration>(uptime() + hardware.skew); },
          [uptime] { return duration_cast<api::duration>(uptime()); },
          [&hardware] { return hardware.skew.count() == 0; }};
}

class machine_view final : public cluster::node_host, cluster::node_stores {
public:
  machine_view(machine& hardware, simulation::network& wires, process_ptr port, guarded_clock::sources sources)
      : machine_(hardware), wires_(wires), port_(std::move(port)), files_(hardware.files), clock_(std::move(sources)) {}

  cluster::guarded_disk& guarded_files() override { return files_; }
  cluster::node_stores& stores() override { return *this; }
  std::chrono::system_clock::time_point now() override { return clock_.now(); }
  guarded_clock* clock() override { return &clock_; }
  task<error_or<cluster::cluster_response>> send(actor_core* caller, cluster::cluster_request request) override {
    const auto result = std::make_shared<error_or<cluster::cluster_response>>(tl::unexpect, "timed out");
    const std::function begin = [this, request, result](const weak_handle<https_call_actor>& call) {
      wires_.call(port_, request, [call, result](const error_or<cluster::cluster_response>& received) {
        *result = received;
        call.notify(close_atom::value);
      });
    };
    return result_of(*caller, caller->self().spawn(https_call, caf::timespan(request.timeout), begin), result);
  }

  std::string name() override { return machine_.flags.node_name; }
  std::string version() override { return machine_.has_previous_release ? "0.0.9" : "0.1.0"; }
  bool is_root() override { return false; }
  bool has_ipv6() override { return false; }
  policies::cluster::host_network network(const std::vector<text::ip_address>&) override {
    return {.addresses = {{text::parse_strict_ip(port_->address).value(), 24, "eth0"}}};
  }
  bool network_changed() override { return std::exchange(seen_address_, port_->address) != port_->address; }
  bool port_is_free(const std::string&, std::uint16_t) override { return true; }
  std::vector<policies::network::used_network> networks() override { return {}; }
  std::uint64_t free_bytes(const std::string&) override { return simulated_disk_bytes; }
  std::string create_data_dir(const std::string& data_dir) override { return data_dir; }
  bool is_unavailable(const std::string&) override { return false; }
  void remove_pods(const cluster::cluster_config&, bool) override {} // Hollow pods end with their process.
  void remove_admin_access(const cluster::cluster_config&) override {}

private:
  bool has_replica(const std::string&) override { return !machine_.store_files->shards().empty(); }
  std::string missing_part(const std::string& data_dir) override {
    return has_replica(data_dir) && !machine_.store_files->is_damaged() ? "" : "the store is missing or damaged";
  }
  std::string missing_shard(const cluster::cluster_config&) override { return {}; }
  void mark_initialized(const std::string&) override {}
  void set_aside(const std::string&) override {
    machine_.store_files = std::make_unique<store_disks>(machine_.skips_syncs);
  }
  void release_reserve(const std::string&) override {}

  machine& machine_;
  simulation::network& wires_;
  process_ptr port_;
  std::string seen_address_;
  cluster::guarded_disk files_;
  guarded_clock clock_;
};

class simulated_capacity final : public capacity::capacity_probe {
public:
  explicit simulated_capacity(const machine& hardware) : machine_(hardware) {}

  policies::capacity::memory_limit memory_limit() override {
    const auto spare = machine_.limits.free_memory;
    return {spare > 0 ? memory_used() + spare : memory_budget::default_limit, "host"};
  }
  std::uint64_t memory_used() override { return std::uint64_t{100} << 20; }
  void release_memory() override {}
  // A saved pause would outlast its fault by minutes.
  unsigned saved_pauses() override { return 0; }
  error_or<> save_pauses(unsigned) override { return {}; }

private:
  const machine& machine_;
};

} // namespace

std::shared_ptr<capacity::capacity_probe> capacity_probe_of(const machine& hardware) {
  return std::make_shared<simulated_capacity>(hardware);
}

capacity::disk_probe disk_probe_of(const machine& hardware) {
  return [&hardware]() -> error_or<capacity::disk_space> {
    if (hardware.limits.is_disk_hung) return troupe::failure("the simulated disk hangs");
    const std::uint64_t available = hardware.limits.is_disk_full ? 0 : simulated_disk_bytes;
    return capacity::disk_space{simulated_disk_bytes, available, available};
  };
}

std::unique_ptr<cluster::node_host> node_host_of(machine& hardware, network& wires, process_ptr port,
                                                 const std::function<network::moment()>& uptime) {
  return std::make_unique<machine_view>(hardware, wires, std::move(port), clock_sources(hardware, uptime));
}

task<cluster::prepared_node> boot(cluster::node_context context, machine& hardware, std::string token) {
  const auto& flags = hardware.flags;
  unwrap(cluster::check_saved_state(flags.data_dir, false, context.host));
  cluster::cluster_config saved;
  if (hardware.id == 1) {
    saved = unwrap(cluster::complete(flags, context.host));
  } else if (hardware.files.exists(flags.data_dir + "/cluster.json")) {
    saved = unwrap(cluster::complete_joined(unwrap(cluster::load_instance(flags.data_dir, context.host.disk())), flags,
                                            context.host));
  } else {
    const cluster::join_options options{std::move(token), flags.components()};
    const auto named = unwrap(cluster::prepare_node(flags, context.host));
    saved = co_await cluster::join_cluster(context, named, options);
  }
  invariant(saved.node_id == hardware.id, "a machine gets one node ID, however often its join is interrupted");
  hardware.is_member = true;
  co_return co_await cluster::prepare_start(context, saved, flags);
}

} // namespace troupe::actors::simulation
