#include "actors/runtime/cri/backend.hpp"
#include "actors/runtime/cri/messages.hpp"
#include "actors/runtime/cri/network_file.hpp"
#include "actors/runtime/cri/pod_cgroup.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/embedded/usage.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/network_switch.hpp"
#include "actors/runtime/stop_order.hpp"
#include "net/owned/directory.hpp"
#include "policies/runtime/slice.hpp"
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <future>
#include <spdlog/spdlog.h>

namespace troupe::actors::cri {

namespace files = runtime::files;
namespace oci = policies::oci;
using namespace std::chrono_literals;

namespace {

/// How often the processes of pods are looked for whose end no descriptor has told.
constexpr auto look_interval = 3s;

v1::PodSandboxStatusRequest sandbox_status_request(const std::string& id, bool verbose = true) {
  v1::PodSandboxStatusRequest out;
  out.set_pod_sandbox_id(id);
  out.set_verbose(verbose);
  return out;
}

/// Repeats a call while `retries` accepts its error. Without a response, recovery would start every pod a second time.
template <class Request>
auto call_with_retries(net::cri::client& client, const Request& request, bool (*retries)(const net::cri::failure&)) {
  auto response = client.call(request);
  for (auto since = std::chrono::steady_clock::now(); !response && retries(response.error());
       response = client.call(request)) {
    if (std::chrono::steady_clock::now() - since > 1min) {
      spdlog::error("cri: no_runtime why=\"{}\"", response.error().message);
      since = std::chrono::steady_clock::now();
    }
    client.wait_for_connection_change(200ms);
  }
  return response;
}

error_or<std::string> query_network_directory(net::cri::client& client) {
  v1::StatusRequest request;
  request.set_verbose(true);
  const auto status = client.call(request);
  if (!status) return failure(text_of(status.error()));
  return network_directory(status->info());
}

bool any_failure(const net::cri::failure&) { return true; }
bool is_unreachable(const net::cri::failure& error) { return error.is(net::cri::code::unavailable); }

template <class Filter> void select(const std::string& instance, Filter& filter) {
  (*filter.mutable_label_selector())[instance_label] = instance;
}

} // namespace

std::string text_of(const net::cri::failure& f) { return error_text(f.status, f.message); }

v1::ContainerStatusRequest status_request(const std::string& id) {
  auto out = container_request<v1::ContainerStatusRequest>(id);
  out.set_verbose(true);
  return out;
}

cri_backend::cri_backend(cri_config config, environment_ptr env, std::shared_ptr<runtime::io_thread> io)
    : config_(std::move(config)), env_(std::move(env)), io_(std::move(io)), where_(config_.node),
      network_(config_.node, where_.ipam()), limits_(runtime::machine_limits()), client_(config_.endpoint) {
  if (auto done = cgroups_.open_top(); !done) spdlog::error("cri: control_groups_closed why=\"{}\"", done.error());
  for (auto& path : {where_.run, where_.sandboxes(), where_.containers(), where_.exits()})
    if (auto made = files::make_directories(path, 0700); !made) spdlog::error("cri: {}", made.error());
}

error_or<> cri_backend::save(const sandbox_record& s) const {
  if (auto made = files::make_directories(where_.sandbox(s.status.id), 0700); !made) return made;
  return runtime::write_state(where_.sandbox(s.status.id), s);
}

error_or<> cri_backend::save(const container_record& c) const {
  if (auto made = files::make_directories(where_.container(c.status.id), 0700); !made) return made;
  return runtime::write_state(where_.container(c.status.id), c);
}

runtime::backend::recovered cri_backend::recover() {
  recovered out;
  v1::ListPodSandboxRequest sandboxes;
  select(config_.node.instance, *sandboxes.mutable_filter());
  // An item whose status the runtime cannot tell may still run, so its saved record is adopted.
  const auto adopt_saved = [&](const net::cri::failure& error, const std::string& id, const std::string& directory,
                               auto& records) {
    if (error.is(net::cri::code::not_found)) return;
    out.incidents.push_back(runtime::unreadable_state(id, text_of(error)));
    if (!runtime::read_state(directory, records.emplace_back(), &out.incidents)) return records.pop_back();
    records.back().status.id = id;
    look_after(id, {});
  };
  const auto found = call_with_retries(client_, sandboxes, any_failure);
  for (auto& item : found->items()) {
    auto status = call_with_retries(client_, sandbox_status_request(item.id()), is_unreachable);
    if (!status) {
      adopt_saved(status.error(), item.id(), where_.sandbox(item.id()), out.sandboxes);
      continue;
    }
    sandbox_record s;
    s.status = sandbox_of(status->status()); // The runtime supplies what the state file lacks.
    runtime::read_state(where_.sandbox(item.id()), s, &out.incidents);
    s.status.ready = status->status().state() == v1::SANDBOX_READY;
    if (s.pod_cidr.empty() && !s.status.ips.empty()) s.pod_cidr = network_.cidr();
    s.pause_pid = process_of(status->info());
    s.pause_ticks = runtime::start_ticks(s.pause_pid);
    if (s.status.ready) look_after(item.id(), {s.pause_pid, s.pause_ticks});
    out.sandboxes.push_back(std::move(s));
  }
  v1::ListContainersRequest containers;
  select(config_.node.instance, *containers.mutable_filter());
  auto inside = call_with_retries(client_, containers, any_failure);
  for (auto& item : inside->containers()) {
    auto status = call_with_retries(client_, status_request(item.id()), is_unreachable);
    if (!status) {
      adopt_saved(status.error(), item.id(), where_.container(item.id()), out.containers);
      continue;
    }
    container_record c;
    take_status(status->status(), c.status);
    runtime::read_state(where_.container(item.id()), c, &out.incidents);
    // An end that nobody has heard of is for `collect` to tell.
    if (status->status().state() != v1::CONTAINER_EXITED) take_status(status->status(), c.status);
    c.status.sandbox = item.pod_sandbox_id();
    c.status.pid = process_of(status->info());
    c.cgroup = cgroup_of(status->info(), c.cgroup);
    c.start_ticks = runtime::start_ticks(c.status.pid);
    if (c.status.state == runtime::container_state::running) look_after(item.id(), {c.status.pid, c.start_ticks});
    out.containers.push_back(std::move(c));
  }
  return out;
}

/// This runs on the actor's thread and must not block. The kubelet notices an unreachable runtime when it lists images.
std::vector<runtime::condition> cri_backend::conditions() {
  std::vector<runtime::condition> out;
  if (monitor_) monitor_->report(out);
  return out;
}

void cri_backend::monitor_network() {
  if (config_.node.external_network) monitor_.emplace([this] { return check_network(client_); });
}

void cri_backend::remove_own_network_file() {
  if (const auto directory = query_network_directory(client_)) remove_network_file(*directory, network_);
}

/// The runtime cannot remove a pod while it has no network configuration. So our file is written before the pods are
/// removed, and deleted after that.
runtime::backend::recovered cri_backend::switch_network() {
  // A separate backend keeps this one from watching the removed pods.
  runtime::remove_networked_pods(*std::make_shared<cri_backend>(config_, env_, io_));
  if (config_.node.external_network) remove_own_network_file();
  runtime::finish_network_switch(config_.node);
  return recover();
}

error_or<> cri_backend::set_pod_cidr(const std::string& cidr) { return network_.set_cidr(cidr); }

/// The runtime attaches pods by the configuration that it finds in its directory. One that somebody else has put there
/// is that of a network for the whole cluster, and stays.
error_or<> cri_backend::prepare_network() {
  const bool is_built_in = !config_.node.external_network;
  if (is_built_in) {
    const auto directory = query_network_directory(client_);
    if (!directory) return failure(directory.error());
    if (auto written = write_network_file(*directory, network_); !written) return written;
  }
  const auto ready = check_network(client_);
  if (ready) return {};
  return failure(is_built_in ? error_code::unavailable : error_code::unknown,
                 "network is not ready: " + ready.error().message());
}

error_or<sandbox_record> cri_backend::make_sandbox(sandbox_record s) {
  auto& config = s.status.config;
  const auto systemd = uses_systemd(client_, config.handler);
  if (!systemd) return tl::unexpected(text_of(systemd.error()));
  s.cgroup = *systemd ? oci::slice_path(config_.node.instance, config.cgroup_parent)
                      : oci::cgroup_root(config_.node.instance) + "/" + config.cgroup_parent;
  if (!config.log_directory.empty())
    if (auto done = files::make_directories(config.log_directory, runtime::log_mode); !done)
      return tl::unexpected(done.error());
  const auto limits = oci::with_pids_limit(config.limits, config_.node.all_pods);
  if (auto done = apply_pod_cgroup(cgroups_, s.cgroup, limits); !done) return tl::unexpected(done.error());
  v1::RunPodSandboxRequest r;
  *r.mutable_config() = sandbox_message(config, config_.node.instance, s.cgroup);
  r.set_runtime_handler(config.handler);
  auto made = client_.call(r);
  if (!made) {
    network_.doubt();
    release_cgroup(s);
    return tl::unexpected(with_cgroup_driver_hint(text_of(made.error())));
  }
  s.status.id = made->pod_sandbox_id();
  auto status = client_.call(sandbox_status_request(s.status.id));
  if (!status) {
    report(remove_sandbox(s), "remove the sandbox", s.status.id);
    return tl::unexpected(text_of(status.error()));
  }
  s.status.created_us = status->status().created_at() / 1000;
  s.status.ips = addresses_of(status->status());
  s.status.ready = true;
  if (!config.host_network) s.pod_cidr = network_.cidr();
  s.network = network_of(status->info());
  s.pause_pid = process_of(status->info());
  s.pause_ticks = runtime::start_ticks(s.pause_pid);
  if (auto done = save(s); !done) {
    report(remove_sandbox(s), "remove the sandbox", s.status.id);
    return tl::unexpected(done.error());
  }
  look_after(s.status.id, {s.pause_pid, s.pause_ticks});
  return s;
}

error_or<> cri_backend::stop_sandbox(const sandbox_record& s) {
  forget(s.status.id);
  v1::StopPodSandboxRequest r;
  r.set_pod_sandbox_id(s.status.id);
  return ignore_missing(client_.call(r));
}

error_or<> cri_backend::remove_sandbox(const sandbox_record& s) {
  if (auto stopped = stop_sandbox(s); !stopped) return stopped;
  v1::RemovePodSandboxRequest r;
  r.set_pod_sandbox_id(s.status.id);
  if (auto done = ignore_missing(client_.call(r)); !done) return done;
  release_cgroup(s);
  return net::owned::directory(where_.sandboxes()).remove(s.status.id);
}

error_or<> cri_backend::update_qos(const oci::limits_by_cgroup& pods) {
  return runtime::apply_qos(pods, config_.node.all_pods, std::bind_front(apply_pod_cgroup, std::cref(cgroups_)));
}

void cri_backend::release_cgroup(const sandbox_record& s) {
  if (!runtime::is_last_in_cgroup(where_.sandboxes(), s)) return;
  for (const auto& left : remove_pod_cgroup(cgroups_, {config_.node.instance, s.cgroup}))
    report(tl::unexpected(left), "remove the cgroup", s.status.id);
}

bool cri_backend::sandbox_lives(const sandbox_record& s) {
  auto status = client_.call(sandbox_status_request(s.status.id, false));
  // A runtime that is being restarted says nothing about its pods.
  if (!status) return !status.error().is(net::cri::code::not_found);
  return status->status().state() == v1::SANDBOX_READY;
}

error_or<> cri_backend::resize(const sandbox_record& s, const oci::resources& before,
                               const std::vector<container_record>& containers) {
  if (auto fits = runtime::check_memory_limits(cgroups_, s, containers); !fits) return fits;
  auto& wanted = s.status.config.limits;
  // The pod gets room first, and becomes narrower last.
  if (auto done = apply_pod_cgroup(cgroups_, s.cgroup, oci::wider(before, wanted)); !done) return done;
  for (auto& c : containers) {
    auto r = container_request<v1::UpdateContainerResourcesRequest>(c.status.id);
    *r.mutable_linux() = resources_message(cgroups_.supported(c.status.config.limits), limits_.oom_score_min);
    if (auto done = client_.call(r); !done) return tl::unexpected(text_of(done.error()));
    if (auto done = save(c); !done) return done;
  }
  if (auto done = apply_pod_cgroup(cgroups_, s.cgroup, wanted); !done) return done;
  return save(s);
}

std::vector<runtime::container_usage> cri_backend::stats(const std::vector<sandbox_record>& sandboxes,
                                                         const std::vector<container_record>& containers,
                                                         runtime::detail wanted) {
  return runtime::usage_of(cgroups_, *env_, sandboxes, containers, wanted);
}

void cri_backend::exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
                       std::stop_token stop, std::function<void(runtime::exec_result)> done) {
  auto r = container_request<v1::ExecSyncRequest>(c.status.id);
  r.mutable_cmd()->Add(command.begin(), command.end());
  r.set_timeout((limit_ms + 999) / 1000);
  const auto respond = [done](const net::cri::answer<v1::ExecSyncResponse>& answer) {
    if (answer) return done({answer->exit_code(), false, answer->stdout(), answer->stderr()});
    done({-1, answer.error().is(net::cri::code::deadline_exceeded), {}, text_of(answer.error())});
  };
  client_.begin(r, std::chrono::milliseconds(limit_ms), respond, stop);
}

std::string cri_backend::network_namespace(const std::string& sandbox) const {
  sandbox_record s;
  runtime::read_state(where_.sandbox(sandbox), s);
  return s.network;
}

void cri_backend::look_after(const std::string& id, process p) {
  io_->post([living = living_, id, p] { (*living)[id] = p; });
  if (ended_) runtime::tell_end(io_, p.pid, std::bind_front(ended_, id));
}

void cri_backend::forget(const std::string& id) {
  io_->post([living = living_, id] { living->erase(id); });
}

void cri_backend::watch(std::function<void(std::string)> ended) {
  ended_ = std::move(ended);
  io_->post([living = living_, notify = ended_, weak_io = std::weak_ptr(io_)] {
    if (const auto io = weak_io.lock())
      for (const auto& [id, p] : *living)
        runtime::tell_end(io, p.pid, std::bind_front(notify, id));
  });
  // Some runtimes do not report PIDs, and an exit cannot be collected while the runtime is down.
  runtime::repeat_on(io_->context(), look_interval, [living = living_, notify = ended_] {
    for (const auto& [id, p] : *living)
      if (!runtime::is_running(p.pid, p.ticks)) notify(id);
    return look_interval;
  });
}

void cri_backend::end_everything() {
  const auto stop = [this](const std::vector<runtime::container_record>& containers) {
    std::vector<std::future<void>> ending;
    for (auto& c : containers) {
      if (c.status.state != runtime::container_state::running) continue;
      auto r = container_request<v1::StopContainerRequest>(c.status.id);
      r.set_timeout(runtime::grace_period(c.status.config).count());
      // If no thread can be created, the call is deferred to `wait`.
      ending.push_back(std::async(std::launch::async | std::launch::deferred, [this, r] { (void)client_.call(r); }));
    }
    for (auto& one : ending)
      one.wait();
  };
  runtime::stop_volume_users_first(config_.node.data_dir, recover().containers, stop);
}

std::vector<std::string> cri_backend::purge_everything() {
  std::vector<std::string> left;
  auto note = [&](const error_or<>& done) {
    if (!done) left.push_back(done.error().message());
  };
  if (const auto reachable = check_endpoint(config_.endpoint)) {
    auto found = recover();
    for (auto& c : found.containers)
      note(remove_container(c));
    for (auto& s : found.sandboxes)
      note(remove_sandbox(s));
    // Last, as the runtime reads it to take the pods off their network.
    remove_own_network_file();
  } else {
    left.push_back("the pods of this node: " + reachable.error().message());
  }
  for (auto& stay : network_.remove())
    left.push_back(stay);
  for (const auto root_of : {runtime::owned_cgroup::root_of, runtime::owned_cgroup::root_slice_of})
    for (auto& stay : remove_pod_cgroup(cgroups_, root_of(config_.node.instance)))
      left.push_back("cgroup " + stay);
  note(net::owned::directory(where_.run).remove_self());
  return left;
}

} // namespace troupe::actors::cri
