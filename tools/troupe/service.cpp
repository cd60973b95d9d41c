#include "tools/troupe/service.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/run.hpp"
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <unistd.h>

namespace troupe::tools {

namespace {

constexpr int process_limit_ms = 20'000;
constexpr auto unit_limit = std::chrono::minutes(2); // More than systemd gives it.

/// Gone with a reboot, as the process.
std::filesystem::path unit_file(const std::string& instance) { return "/run/troupe/" + instance + ".unit"; }

void note_unit(const std::string& instance, const std::string& unit) {
  auto file = unit_file(instance);
  std::error_code error;
  if (unit.empty()) {
    std::filesystem::remove(file, error);
    return;
  }
  std::filesystem::create_directories(file.parent_path(), error);
  std::ofstream(file) << unit << "\n";
}

/// Whether the directory belongs to a node that joined a cluster, or is to.
bool is_joined_node(const start_settings& s) {
  auto known = load_instance(s.cluster.data_dir);
  return known ? !known->founder : s.joins();
}

} // namespace

bool stop_process(pid_t pid, const std::string& data_dir) {
  const auto node = net::owned::process::verified(pid, [&] { return running_in(data_dir) == pid; });
  if (!node) return !running_in(data_dir);
  for (int number : {SIGTERM, SIGKILL}) {
    node->signal(number);
    if (node->wait(std::chrono::milliseconds(process_limit_ms))) return true;
  }
  return false;
}

void stop_unit(const std::string& instance) {
  std::string unit;
  if (!(std::ifstream(unit_file(instance)) >> unit)) return;
  auto done = net::process::run({.argv = {"systemctl", "stop", unit}, .limit = unit_limit});
  // The process is ended all the same.
  if (!done.ok()) fmt::print(stderr, "troupe: systemctl stop {}: {}\n", unit, done.err);
  note_unit(instance, "");
}

int run_service(start_settings s, const std::vector<std::string>& arguments) {
  auto place = prepare_node(s.cluster);
  if (!place) return complain(place.error());
  if (auto other = running_in(place->data_dir)) {
    fmt::print(stderr, "troupe: taking over from process {}; containers keep running\n", *other);
    if (!stop_process(*other, place->data_dir)) return complain(fmt::format("process {} did not exit", *other));
  }
  note_unit(place->instance, s.unit);
  return is_joined_node(s) ? run_node(std::move(s), arguments) : run_up(std::move(s), arguments);
}

} // namespace troupe::tools
