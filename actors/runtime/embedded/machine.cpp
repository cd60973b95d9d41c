#include "actors/runtime/embedded/machine.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/user_namespace.hpp"
#include "policies/runtime/capabilities.hpp"
#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <charconv>
#include <spdlog/spdlog.h>
#include <sys/inotify.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {
std::uint64_t capability_bounds() {
  auto text = files::read("/proc/self/status", 64 * 1024).value_or("");
  auto at = text.find("CapBnd:\t");
  std::uint64_t mask = 0;
  if (at != std::string::npos) std::from_chars(text.data() + at + 8, text.data() + text.size(), mask, 16);
  return mask;
}
} // namespace

oci::machine_limits machine_limits() {
  oci::machine_limits out;
  out.capabilities = oci::capabilities_of_mask(capability_bounds());
  auto& caps = out.capabilities;
  if (std::find(caps.begin(), caps.end(), "CAP_SYS_RESOURCE") == caps.end() || net::process::in_user_namespace()) {
    auto text = files::read("/proc/self/oom_score_adj", 32).value_or("0");
    std::from_chars(text.data(), text.data() + text.size(), out.oom_score_min);
  }
  return out;
}

machine::machine(embedded_config config, environment_ptr env, std::shared_ptr<io_thread> io)
  : config_(std::move(config)), env_(std::move(env)), io_(std::move(io)), where_(config_), images_(where_.images()),
    plugins_(config_.cni_path), limits_(machine_limits()), network_(config_, where_.ipam()), external_(config_) {
  limits_.oom_groups = cgroups_.has_oom_groups();
  limits_.huge_pages = cgroups_.limits_huge_pages();
  if (auto done = cgroups_.open_top(); !done)
    spdlog::error("runtime: control_groups_closed why=\"{}\" hint=\"to run pods inside a container, give it a writable "
                  "/sys/fs/cgroup and its own cgroup namespace\"",
                  done.error());
  // Configurations of containers lie there, with what their environment has from Secrets.
  for (auto& path :
       {where_.run, where_.sandboxes(), where_.containers(), where_.exits(), where_.layers()})
    if (auto made = files::make_directories(path, 0700); !made) spdlog::error("runtime: {}", made.error());
}

void machine::monitor_network() {
  if (!config_.external_network && files::names(where_.attachments()).empty()) return;
  std::call_once(monitor_started_, [this] {
    monitor_.emplace([this] { return config_.external_network ? external_.problem() : std::string(); },
                     [this] { return external_.detach_orphans(); });
  });
}

backend::result<published_network::extension> machine::publish_network() {
  constexpr health::problem_kind invalid{"CNIConfigurationInvalid", "Correct or remove the file."};
  auto extension = published_.sync(network_.description(network_.cidr()), problems);
  invalid.set(problems, config_.cni_conf_dir, extension ? "" : extension.error());
  return extension;
}

std::vector<condition> machine::conditions() {
  auto out = probe_machine(config_);
  if (config_.external_network && monitor_) monitor_->report(out);
  publish_network(); // Pods that are running do not need the file, so the node stays Ready.
  return out;
}

namespace {

/// Reports each file that appears in a directory.
class directory_watch : public std::enable_shared_from_this<directory_watch> {
public:
  directory_watch(io_thread& io, std::string path, std::function<void(std::string)> found)
    : file_(io.context()), path_(std::move(path)), found_(std::move(found)) {}

  bool open() {
    int n = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (n < 0) return false;
    file_.assign(n);
    return ::inotify_add_watch(n, path_.c_str(), IN_MOVED_TO | IN_CLOSE_WRITE | IN_ONLYDIR) >= 0;
  }

  /// Also what was there before: nothing that appears in between may be missed.
  void rescan() {
    for (auto& name : files::names(path_))
      if (!name.starts_with('.')) found_(name);
  }

  void wait() {
    file_.async_read_some(boost::asio::buffer(buffer_), [me = shared_from_this()](auto ec, std::size_t size) {
      if (ec) return;
      me->read(size);
      me->wait();
    });
  }

private:
  void read(std::size_t size) {
    for (std::size_t at = 0; at + sizeof(inotify_event) <= size;) {
      auto* event = reinterpret_cast<const inotify_event*>(buffer_ + at);
      if (event->mask & IN_Q_OVERFLOW)
        rescan();
      else if (event->len > 0 && event->name[0] != '.' &&
               std::string_view(event->name).find('.') == std::string_view::npos)
        found_(event->name);
      at += sizeof(inotify_event) + event->len;
    }
  }

  boost::asio::posix::stream_descriptor file_;
  std::string path_;
  std::function<void(std::string)> found_;
  alignas(inotify_event) char buffer_[16 * 1024];
};

} // namespace

/// conmon tells of each end by a file. Should conmon itself be killed, the ends of the processes are what is left to
/// see: that of the container's and, as the container may end while its conmon is dying, that of conmon.
void machine::watch_process(const std::string& id, std::uint32_t pid) {
  if (ended_) tell_end(io_, pid, [ended = ended_, id] { ended(id); });
}

void machine::watch(std::function<void(std::string)> ended) {
  ended_ = ended;
  for (auto& [id, pid] : adopted_) watch_process(id, pid);
  adopted_.clear();
  auto watcher = std::make_shared<directory_watch>(*io_, where_.exits(), std::move(ended));
  if (!watcher->open()) {
    problems.raise({"ContainerExitsNotWatched", where_.exits(), files::failure("inotify").value(),
                    "Raise fs.inotify.max_user_instances and restart the node."});
    return;
  }
  io_->post([watcher] {
    watcher->rescan();
    watcher->wait();
  });
}

} // namespace troupe::actors::runtime
