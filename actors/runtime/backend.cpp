#include "actors/runtime/backend.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/json_codec.hpp"
#include "net/process/fd.hpp"
#include "policies/framework/health/problems/runtime_operation_failed.hpp"
#include "policies/framework/health/problems/runtime_state_unreadable.hpp"
#include "policies/runtime/log_line.hpp"
#include "policies/runtime/log_rotation.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

namespace troupe::actors::runtime {

namespace oci = policies::oci;

namespace {

/// Kubernetes' limits of a termination message from a file and from the log.
constexpr std::size_t message_limit = 4096, log_message_limit = 2048;
constexpr std::int64_t log_message_lines = 80;

error_or<std::string> last_bytes_of_file(const std::string& path, std::size_t count) {
  const net::process::fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return std::string();
  std::string text(count, '\0');
  const auto begin = std::max<off_t>(0, ::lseek(file.number(), 0, SEEK_END) - std::ssize(text));
  const auto size = ::pread(file.number(), text.data(), text.size(), begin);
  if (size < 0) return files::errno_failure("read " + path);
  text.resize(static_cast<std::size_t>(size));
  return text;
}

std::string end_of_log(const std::filesystem::path& path) {
  // This holds the message even if each byte is a line of its own. The formatter drops a first line that is cut.
  constexpr std::size_t window = std::size_t{256} * 1024;
  auto names = oci::rotated_files(files::names(path.parent_path()), path.filename().string());
  names.push_back(path.filename());
  std::string text;
  for (; !names.empty() && !names.back().ends_with(".gz") && text.size() < window; names.pop_back()) {
    const auto part = last_bytes_of_file(path.parent_path() / names.back(), window - text.size());
    if (!part) return part.error().message();
    text.insert(0, *part);
  }
  std::string out;
  oci::log_formatter formatter({});
  auto rest = std::string_view(text).substr(oci::tail_offset(text, log_message_lines));
  while (!rest.empty())
    formatter.append(text::take_until(rest, '\n'), out);
  return std::string(text::last_bytes(out, log_message_limit));
}

std::string end_of_message_file(const std::string& path) {
  // The container may have put anything in the file's place; nothing but a regular file is read.
  const net::process::fd file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat s{};
  if (!file || ::fstat(file.number(), &s) != 0 || !S_ISREG(s.st_mode)) return {};
  std::string out(message_limit + 1, '\0'); // The extra byte tells `last_bytes` that the text is cut.
  const auto size = ::pread(file.number(), out.data(), out.size(), std::max<off_t>(0, s.st_size - std::ssize(out)));
  if (size < 0) return files::errno_failure("Error on reading termination log " + path).value().message();
  out.resize(static_cast<std::size_t>(size));
  return std::string(text::last_bytes(out, message_limit));
}

template <class Record>
bool load_state_file(const std::string& file, Record& record, std::vector<health::problem>* incidents) {
  const auto state = api::parse_stored(files::read(file).value_or(""));
  if (!state.is_object()) return false;
  std::vector<std::string> missing;
  codec::decode(state, record, missing);
  if (incidents && !missing.empty())
    incidents->push_back(unreadable_state(file, fmt::format("missing required keys: {}", fmt::join(missing, ", "))));
  return true;
}

} // namespace

operation_meter::operation_meter(const char* type) : type_(type) {
  auto& all = actors::metrics::instruments::instance();
  count_ = all.count({"kubelet_runtime_operations_total", "counter",
                      "[ALPHA] Cumulative number of runtime operations by operation type."},
                     {{"operation_type", type}});
  errors_ = all.count({"kubelet_runtime_operations_errors_total", "counter",
                       "[ALPHA] Cumulative number of runtime operation errors by operation type."},
                      {{"operation_type", type}});
  duration_ = all.measure({"kubelet_runtime_operations_duration_seconds", "histogram",
                           "[ALPHA] Duration in seconds of runtime operations. Broken down by operation type."},
                          {{"operation_type", type}},
                          {0.005, 0.0125, 0.03125, 0.078125, 0.1953125, 0.48828125, 1.220703125, 10});
}

void operation_meter::record(std::chrono::steady_clock::time_point started, bool success) const {
  tracing::set_work(tracing::category::outside);
  tracing::set_detail(type_);
  if (!success) tracing::set_failed();
  duration_->observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - started).count());
  count_->fetch_add(1, std::memory_order_relaxed);
  if (!success) errors_->fetch_add(1, std::memory_order_relaxed);
}

void backend::report(const error_or<>& done, std::string_view step, const std::string& id) const {
  if (done) return;
  problems.record(health::runtime_operation_failed, id, fmt::format("cannot {}: {}", step, done.error()));
}

health::problem unreadable_state(std::string_view subject, std::string_view cause) {
  return {health::runtime_state_unreadable, subject, cause};
}

bool read_state(const std::string& directory, sandbox_record& record, std::vector<health::problem>* incidents) {
  return load_state_file(directory + "/state.json", record, incidents);
}

bool read_state(const std::string& directory, container_record& record, std::vector<health::problem>* incidents) {
  return load_state_file(directory + "/state.json", record, incidents);
}

error_or<> write_state(const std::string& directory, const sandbox_record& record) {
  return files::write(directory + "/state.json", to_json(record));
}

error_or<> write_state(const std::string& directory, const container_record& record) {
  return files::write(directory + "/state.json", to_json(record));
}

bool is_last_in_cgroup(const std::string& directory, const sandbox_record& sandbox) {
  for (const auto& id : files::names(directory))
    if (sandbox_record other; id != sandbox.status.id && read_state(fmt::format("{}/{}", directory, id), other))
      if (other.cgroup == sandbox.cgroup) return false;
  return !sandbox.status.config.cgroup_parent.empty();
}

std::chrono::seconds grace_period(const container_config& config) {
  const auto found = config.annotations.find(oci::grace_annotation);
  const bool is_set = found != config.annotations.end();
  return std::chrono::seconds(is_set ? std::strtoll(found->second.c_str(), nullptr, 10) : 30);
}

std::string termination_message(const oci::container_config& config, std::int32_t exit_code) {
  auto out = end_of_message_file(config.termination_message);
  if (out.empty() && config.fallback_to_logs && exit_code != 0 && !config.log_path.empty())
    out = end_of_log(config.log_path);
  return out;
}

} // namespace troupe::actors::runtime
