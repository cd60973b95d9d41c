#include "actors/process/restart.hpp"
#include "net/process/queued_log.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

/// Returns how many arguments the option occupies at this position: 0, 1 for "--join=X", or 2 for "--join X".
int width_of(std::string_view option, const std::vector<std::string>& arguments, std::size_t at) {
  std::string_view word = arguments[at];
  if (word == option) return at + 1 < arguments.size() ? 2 : 1;
  return word.starts_with(option) && word[option.size()] == '=' ? 1 : 0;
}

/// Asio opens sockets without FD_CLOEXEC. The next run would keep them open, and their peers would wait for a timeout.
void close_network_sockets_on_exec() {
  std::error_code failed;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", failed)) {
    const int descriptor = text::parse_integer<int>(entry.path().filename().string()).value_or(-1);
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    if (descriptor <= STDERR_FILENO || ::getsockopt(descriptor, SOL_SOCKET, SO_DOMAIN, &family, &size) != 0) continue;
    if (family == AF_INET || family == AF_INET6) ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
  }
  if (failed) fmt::print(stderr, "troupe: warning: cannot list the sockets to close: {}\n", failed.message());
}

} // namespace

restarter::restarter() {
  for (const char* name : {discovery_variable, "NOTIFY_SOCKET"})
    if (const char* value = std::getenv(name)) variables_.emplace_back(name, value);
}

int restarter::restart(int ready_fd, const char* binary) const {
  for (const auto& [name, value] : variables_)
    ::setenv(name, value.c_str(), 1);
  auto words = own_restart_arguments();
  if (ready_fd >= 0 && ::fcntl(ready_fd, F_SETFD, 0) == 0)
    words.insert(words.end(), {"--ready-fd", std::to_string(ready_fd)});
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (auto& word : words)
    argv.push_back(word.data());
  argv.push_back(nullptr);
  net::process::flush_process_log();
  std::fflush(nullptr);
  close_network_sockets_on_exec();
  ::execv(binary, argv.data());
  fmt::print(stderr, "troupe: cannot restart the node: {}\n", std::strerror(errno));
  return 1;
}

std::vector<std::string> own_restart_arguments() {
  std::ifstream file("/proc/self/cmdline");
  return arguments_to_start_again(std::string{std::istreambuf_iterator<char>(file), {}});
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

std::vector<std::string> arguments_to_stay(const std::vector<std::string>& arguments) {
  std::vector<std::string> out;
  for (std::size_t i = 0; i < arguments.size();) {
    int over = arguments[i] == "--detach" ? 1 : 0;
    for (std::string_view option : {"--join", "--join-file"})
      over = std::max(over, width_of(option, arguments, i));
    if (over == 0)
      out.push_back(arguments[i++]);
    else
      i += static_cast<std::size_t>(over);
  }
  return out;
}

} // namespace troupe::actors::cluster
