#include "actors/framework/base/error.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/kubelet/mounts/mounter.hpp"
#include "actors/kubelet/pod/pod_files.hpp"
#include "net/owned/directory.hpp"
#include "policies/api/storage/driver_volume.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <iterator>

/// Disks on the network. What pods have of them is kept in files, so that a later process knows when the last one is
/// gone: "plugins/kubernetes.io/iscsi/<hash>/disk.json", and "pods/<uid>" beside it.
namespace troupe::actors::mounts {

namespace fs = std::filesystem;
namespace volumes = policies::volumes;

namespace {

constexpr health::problem_kind iscsi_logout_failed{"ISCSILogoutFailed",
                                                   "Log out of the target with iscsiadm if no pod uses it."};

constexpr std::chrono::seconds login_limit{30}, disk_limit{10};

std::string disks_below(const std::string& home) { return home + "/plugins/kubernetes.io/iscsi"; }

std::string uid_of(const std::string& pod_directory) { return fs::path(pod_directory).filename().string(); }

volumes::iscsi_disk read_disk(const fs::path& place) {
  boost::system::error_code broken;
  auto value = api::json::parse(kubelet::text_of_file(place / "disk.json"), broken);
  return broken || !value.is_object() ? volumes::iscsi_disk() : volumes::iscsi_disk::of_record(value.get_object());
}

/// Whether some pod uses another disk of the target, in the same session.
bool has_others(const std::string& home, const std::string& target) {
  std::error_code ignored;
  for (auto& place : fs::directory_iterator(disks_below(home), ignored))
    if (read_disk(place.path()).target == target) return true;
  return false;
}

} // namespace

void mounter_state::in_turn(const std::string& target, std::function<void(step)> work) {
  auto& line = turns[target];
  line.push_back(std::move(work));
  if (line.size() > 1) return;
  auto next = std::make_shared<step>();
  // It holds itself as long as somebody waits.
  *next = [this, target, next] {
    auto& all = turns[target];
    all.pop_front();
    if (!all.empty()) return all.front()(*next);
    turns.erase(target);
    auto last = std::move(*next);
  };
  auto first = line.front();
  first(*next);
}

void mounter_state::log_in(const job_ptr& j) {
  auto disk = volumes::iscsi_disk_of(*j->use->what.volume);
  in_turn(disk.target, [=, this](const step& over) {
    j->over = over;
    auto record = api::json::serialize(disk.record());
    auto place = fmt::format("{}/{}", disks_below(config.home), volumes::hash_of(record));
    try { // First of all, so that it is undone whatever happens.
      kubelet::write_file(place + "/disk.json", record, 0600);
      kubelet::write_file(fmt::format("{}/pods/{}", place, uid_of(j->use->directory)), "", 0600);
    } catch (const std::exception& e) {
      return fail(j, e.what());
    }
    read_secret(j, [=, this](const volumes::secret_words& secrets) { try_portals(j, disk, 0, secrets); });
  });
}

void mounter_state::read_secret(const job_ptr& j, const std::function<void(volumes::secret_words)>& done) {
  const auto reference = corev1::persistent_volume(*j->use->what.volume).spec().iscsi().secret_ref();
  const std::string secret(reference.name()), ns(reference.ns().empty() ? j->use->pod->ns() : reference.ns());
  if (secret.empty()) return done({});
  auto refuse = [=, this](std::string_view why) {
    fail(j, fmt::format("couldn't get secret {}/{} err: {}", ns, secret, why));
  };
  if (!api) return refuse("the API server is not available");
  self->request(api, config.call_timeout, call_atom::value,
                apiserver::get(apiserver::node(config.node), {"", "v1", "secrets"}, {ns, secret}))
      .then(
          [=](const shared<apiserver::reply>& reply) {
            if (!reply->ok()) return refuse(reply->message());
            done(policies::node::secret_data(*reply->object));
          },
          [=](caf::error& e) { refuse(text_of(e)); });
}

/// All of them, as each is a way of its own to the disk; one that works is enough.
void mounter_state::try_portals(const job_ptr& j, const volumes::iscsi_disk& disk, std::size_t next,
                                const volumes::secret_words& secrets) {
  if (next == disk.portals.size()) return await_disk(j, disk);
  run_all(
      j->use->directory, volumes::login_commands(disk, disk.portals[next], secrets),
      [=, this] { try_portals(j, disk, next + 1, secrets); },
      [=, this](const std::string& why) {
        j->last_error = why;
        try_portals(j, disk, next + 1, secrets);
      });
}

void mounter_state::await_disk(const job_ptr& j, const volumes::iscsi_disk& disk) {
  // Without a session no disk will come.
  bool hopeless = !j->last_error.empty() && disk.portals.size() == 1;
  expected.push_back({j, disk, self->clock().now() + (hopeless ? std::chrono::seconds(0) : disk_limit)});
  wake();
}

void mounter_state::run_all(const std::string& whose, std::vector<volumes::tolerant_command> left, const step& done,
                            const failure& failed) {
  if (left.empty()) return done();
  auto now = std::move(left.front());
  left.erase(left.begin());
  run(whose, now.words, login_limit, [=, this](const tools::end& how) {
    bool fine = how.code == 0 || now.optional || std::ranges::find(now.fine, how.code) != now.fine.end();
    if (fine) return run_all(whose, left, done, failed);
    failed(how.code == -1 && !how.timed_out ? std::string(how.output)
                                            : fmt::format("{}: {}", volumes::end_text(how), how.output));
  });
}

void mounter_state::give_back_disks(const std::string& pod_directory, const step& done) {
  std::error_code ignored;
  for (auto& entry : fs::directory_iterator(disks_below(config.home), ignored)) {
    const auto& place = entry.path();
    auto mine = place / "pods" / uid_of(pod_directory);
    if (!fs::exists(mine, ignored)) continue;
    auto disk = read_disk(place);
    return in_turn(disk.target, [=, this](const step& over) {
      auto next = [=, this] {
        over();
        give_back_disks(pod_directory, done);
      };
      std::error_code problem;
      fs::remove(mine, problem);
      if (problem) { // Another pass would find the same file.
        iscsi_logout_failed.record(*self, mine.string(), problem.message());
        over();
        return done();
      }
      if (disk.target.empty()) iscsi_logout_failed.record(*self, place.string(), "disk.json cannot be read");
      if (!fs::is_empty(place / "pods", problem)) return next();
      (void)net::owned::directory(disks_below(config.home)).remove(place.filename().string());
      if (has_others(config.home, disk.target)) return next();
      // A target that does not answer keeps nobody: its session ends with the host.
      run_all("", volumes::logout_commands(disk), next, [=, this](const std::string& error) {
        iscsi_logout_failed.record(*self, disk.target, error);
        next();
      });
    });
  }
  done();
}

} // namespace troupe::actors::mounts
