#include "actors/runtime/termination.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/process/fd.hpp"
#include "policies/runtime/log_line.hpp"
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {

/// Kubernetes' limits of a termination message from a file and from the log.
constexpr std::size_t message_limit = 4096, log_message_limit = 2048;
constexpr std::int64_t log_message_lines = 80;

std::string end_of_log(const std::string& path) {
  auto text = files::read(path).value_or("");
  std::string out;
  oci::log_formatter formatter({});
  auto rest = std::string_view(text).substr(oci::tail_offset(text, log_message_lines));
  while (!rest.empty()) {
    auto end = rest.find('\n');
    formatter.append(rest.substr(0, end), out);
    rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
  }
  if (out.size() > log_message_limit) out.erase(0, out.size() - log_message_limit);
  return out;
}
} // namespace

std::string termination_message(const oci::container_config& config, std::int32_t exit_code) {
  std::string out;
  if (!config.termination_message.empty()) {
    // The container may have put anything in the file's place; nothing but a regular file is read.
    net::process::fd file(::open(config.termination_message.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat s{};
    if (file && ::fstat(file.number(), &s) == 0 && S_ISREG(s.st_mode))
      out = files::read(fmt::format("/proc/self/fd/{}", file.number()), message_limit).value_or("");
  }
  if (out.empty() && config.fallback_to_logs && exit_code != 0 && !config.log_path.empty())
    out = end_of_log(config.log_path);
  return out;
}

} // namespace troupe::actors::runtime
