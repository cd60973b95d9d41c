#include "tests/integration/crash/test_node.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "actors/kubelet/volumes/directory_volumes.hpp"
#include "actors/runtime/embedded/exec.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include <csignal>
#include <fmt/format.h>
#include <random>
#include <sys/select.h>

namespace troupe::crash {

namespace runtime = actors::runtime;
namespace kubelet = actors::kubelet;
using policies::node::volume_kind;

namespace {

template <class T> T must(error_or<T> result) {
  if (!result) throw std::runtime_error(result.error().message());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

std::string random_id() {
  std::random_device random;
  std::string out;
  while (out.size() < 64)
    out += fmt::format("{:08x}", random());
  return out;
}

std::string image_of(const test_pod& pod) { return "docker.io/library/" + pod.name + ":1"; }

/// A process that a killed node has sent SIGKILL can still be running when the next node starts.
bool has_pending_kill(std::uint32_t pid) {
  constexpr std::string_view field = "\nShdPnd:";
  const auto status = runtime::files::read(fmt::format("/proc/{}/status", pid)).value_or("");
  const auto at = status.find(field);
  return at != std::string::npos &&
         (std::stoull(status.substr(at + field.size()), nullptr, 16) & (1ULL << (SIGKILL - 1))) != 0;
}

} // namespace

bool holds_soon(const std::function<bool()>& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    timeval interval{0, 5'000}; // `kill_at_step` does not count this call.
    ::select(0, nullptr, nullptr, nullptr, &interval);
  }
  return true;
}

test_node::test_node(const runtime::embedded_config& config)
    : config_(config), machine_(config, actors::environment::production(), io_), images_(machine_.where().images()),
      state_(machine_.recover()) {
  images_.clean();
}

std::string test_node::directory_of(const test_pod& pod) const { return config_.data_dir + "/pods/" + pod.name; }

runtime::sandbox_record* test_node::sandbox_of(const test_pod& pod) {
  auto found = std::ranges::find(state_.sandboxes, pod.name, [](auto& s) { return s.status.config.name; });
  return found == state_.sandboxes.end() ? nullptr : &*found;
}

runtime::container_record* test_node::container_of(const test_pod& pod) {
  auto found = std::ranges::find(state_.containers, pod.name, [](auto& c) { return c.status.config.name; });
  return found == state_.containers.end() ? nullptr : &*found;
}

void test_node::load_image(const test_pod& pod) {
  if (images_.find(image_of(pod))) return;
  runtime::image_store::source image;
  image.layer_files = {"/run/archives/busybox.tar", "/run/archives/" + pod.name + ".tar"};
  auto digest = [&](std::size_t n) { return runtime::digest_of(runtime::files::read(image.layer_files[n]).value()); };
  image.config =
      fmt::format(R"({{"config":{{"Env":["PATH=/bin"]}},"rootfs":{{"diff_ids":["{}","{}"]}}}})", digest(0), digest(1));
  image.tags = {image_of(pod)};
  must(images_.add(image));
}

void test_node::remove_image(const test_pod& pod) { must(images_.remove(image_of(pod))); }

std::vector<policies::oci::mount_point> test_node::make_volumes(const test_pod& pod) {
  std::vector<policies::node::planned_mount> mounts;
  auto add = [&](const std::string& name, volume_kind kind, bool in_memory, const std::string& source) {
    kubelet::volume_order order;
    order.place.kind = kind;
    order.place.path = directory_of(pod) + "/volumes/" + name;
    order.place.in_memory = in_memory;
    order.files = {{"key", {name, 0644}}};
    kubelet::make_volume(order, -1, actors::environment::production()->now());
    auto& m = mounts.emplace_back();
    m.mount.host_path = source.empty() ? order.place.path : source;
    m.mount.container_path = "/" + name;
  };
  add("scratch", volume_kind::empty, false, "");
  add("secret", volume_kind::content, true, "");
  add("config", volume_kind::content, false, "");
  mounts.back().sub_path = "key";
  kubelet::create_directory_volume(config_.data_dir + "/volumes", pod.name, 1 << 20);
  auto& claim = mounts.emplace_back();
  claim.mount.host_path = config_.data_dir + "/volumes/" + pod.name;
  claim.mount.container_path = "/claim";
  // The bystander's mount is inside this sub path, so the pin is a recursive bind mount of it.
  auto& host = mounts.emplace_back();
  host.mount.host_path = "/run";
  host.mount.container_path = "/host";
  host.sub_path = "bystander";
  return kubelet::resolve_mounts(mounts, directory_of(pod) + "/pins").mounts;
}

std::uint32_t test_node::run(const test_pod& pod) {
  if (auto* s = sandbox_of(pod); s && !s->status.ready) remove_sandbox(pod);
  if (auto* c = container_of(pod)) {
    if (!has_pending_kill(c->status.pid) && runtime::is_running(c->status.pid, c->start_ticks)) return c->status.pid;
    remove_container(pod);
  }
  auto mounts = make_volumes(pod);
  if (!sandbox_of(pod)) {
    sandbox_record s;
    s.status.id = random_id();
    auto& config = s.status.config;
    config.name = config.uid = config.hostname = pod.name;
    config.cgroup_parent = "burstable/pod" + pod.name;
    config.dns.servers = {"10.96.0.10"};
    config.first_user = pod.first_user;
    config.share_processes = pod.first_user == 0;
    config.ports = {{.container_port = 80, .host_port = pod.host_port}};
    state_.sandboxes.push_back(must(machine_.make_sandbox(s)));
  }
  container_record c;
  c.status.id = random_id();
  c.status.sandbox = sandbox_of(pod)->status.id;
  c.status.config.name = pod.name;
  c.status.config.image = image_of(pod);
  c.status.config.command = {"sh", "-c", "touch /claim/data /tmp/started; exec sleep 86400"};
  c.status.config.mounts = std::move(mounts);
  c = must(machine_.make_container(*sandbox_of(pod), c));
  return state_.containers.emplace_back(must(machine_.start_container(c))).status.pid;
}

void test_node::check(const test_pod& pod) {
  auto& id = container_of(pod)->status.id;
  auto& sandbox = sandbox_of(pod)->status;
  const auto script = "until [ -e /tmp/started ]; do usleep 5000; done; stat -c %a /scratch /claim; "
                      "cat /name /etc/hostname /etc/resolv.conf /secret/key /config; "
                      "ip -o address show eth0 | grep -c ' " +
                      sandbox.ips.at(0) + "/'";
  const auto process = must(runtime::process_file(machine_.where(), id, {"sh", "-c", script}, false));
  const auto done = net::process::run({.argv = runtime::exec_arguments(machine_.where(), id, process, false)});
  for (auto& path : {process, process + ".pid"})
    ::unlink(path.c_str());
  if (done.out != fmt::format("777\n777\n{0}\n{0}\nnameserver 10.96.0.10\nsecretconfig1\n", pod.name))
    throw std::runtime_error("pod " + pod.name + " does not work: " + done.out + done.err);
  const auto lease = fmt::format("{}/troupe-{}/{}", machine_.where().ipam(), config_.instance, sandbox.ips[0]);
  if (runtime::files::read(lease) != sandbox.id + "\r\neth0") throw std::runtime_error("wrong lease " + lease);
}

void test_node::remove_container(const test_pod& pod) {
  auto* found = container_of(pod);
  if (!found) return;
  auto c = *found;
  must(machine_.signal(c, SIGKILL));
  if (!holds_soon([&] { return (c = machine_.collect(c)).status.state != runtime::container_state::running; }))
    throw std::runtime_error("the container does not exit");
  must(machine_.remove_container(c));
  std::erase_if(state_.containers, [&](auto& each) { return each.status.id == c.status.id; });
}

void test_node::remove_sandbox(const test_pod& pod) {
  remove_container(pod);
  auto* found = sandbox_of(pod);
  if (!found) return;
  const auto s = *found;
  must(machine_.stop_sandbox(s));
  must(machine_.remove_sandbox(s));
  std::erase_if(state_.sandboxes, [&](auto& each) { return each.status.id == s.status.id; });
}

void test_node::remove(const test_pod& pod) {
  remove_sandbox(pod);
  const net::owned::directory pods(config_.data_dir + "/pods");
  must(pods.unmount(pod.name));
  must(pods.remove(pod.name));
  kubelet::delete_directory_volume(config_.data_dir + "/volumes", pod.name);
}

} // namespace troupe::crash
