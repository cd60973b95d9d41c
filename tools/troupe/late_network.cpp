#include "tools/troupe/late_network.hpp"
#include "tools/troupe/confidential.hpp"
#include "tools/troupe/discovery.hpp"
#include "tools/troupe/machine.hpp"
#include "tools/troupe/run.hpp"
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::tools {

late_network::late_network(const start_settings& s, const actors::cluster::cluster_config& config)
    : awaited_(s.cluster.node_ip.empty() && config.node_ip == no_address) {
  if (auto* text = std::getenv(discovery_variable)) secret_ = text;
}

bool late_network::came() const { return awaited_ && host_address() != no_address; }

int late_network::start_again() const {
  spdlog::info("troupe: network_came address={}", host_address());
  if (!secret_.empty()) ::setenv(discovery_variable, secret_.c_str(), 1);
  std::ifstream file("/proc/self/cmdline");
  const std::string line{std::istreambuf_iterator<char>(file), {}};
  auto words = arguments_to_start_again(line);
  std::vector<char*> argv;
  for (auto& w : words)
    argv.push_back(w.data());
  argv.push_back(nullptr);
  ::execv("/proc/self/exe", argv.data());
  return complain(fmt::format("cannot restart after the host got an IP address: {}", std::strerror(errno)));
}

std::vector<std::string> arguments_to_start_again(std::string_view command_line) {
  std::vector<std::string> out;
  bool value = false; // of the option that is left out
  while (!command_line.empty()) {
    auto word = command_line.substr(0, command_line.find('\0'));
    command_line.remove_prefix(std::min(word.size() + 1, command_line.size()));
    if (!value && word != "--ready-fd") out.emplace_back(word);
    value = !value && word == "--ready-fd";
  }
  return arguments_to_stay(out);
}

} // namespace troupe::tools
