#include "actors/kubelet/backup/restic.hpp"
#include "actors/kubelet/backup/rest_backend.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/certificates/random.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/encoding.hpp"
#include <array>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <tuple>

namespace troupe::actors::kubelet {

namespace {

[[noreturn]] void throw_restic_error(const std::string& outcome, const policies::cluster::restic_output& output,
                                     bool crashed) {
  const auto message = fmt::format("restic {}: {}", outcome, text::escape_controls(output.messages));
  if (crashed || output.has_host_error) throw command_error(message);
  throw restic_failure(message);
}

} // namespace

std::string restic_verification_result(const std::function<void()>& verify) {
  std::string message;
  try {
    verify();
  } catch (const restic_failure& failure) {
    message = text::valid_utf8(failure.what());
  }
  return message;
}

restic_runner::restic_runner(const backup_job& job, std::size_t repository, const job_volume& volume,
                             std::string directory)
    : channel_(job.channel), disk_(job.config.disk), directory_(std::move(directory)),
      cache_directory_(directory_ + "/cache") {
  if (net::process::find_program("restic").empty())
    throw command_error("restic is not installed; run 'apt install restic' on this node");
  // Other processes of the host can connect to the port.
  const auto secret = fmt::format("/{}/", net::certificates::random_name(net::certificates::system_random(), 32));
  net::http::server_config config;
  const auto& budget = job.config.node->env->memory();
  // Two packs of up to 17 MiB must fit, and the server gives large bodies only 7/8 of its buffer.
  config.limits.buffered_bytes_max = budget->share(16, 48 << 20, 128 << 20);
  config.limits.body_bytes_max = std::min(repository_file_bytes_max, config.limits.buffered_bytes_max / 8 * 7);
  config.limits.connections_max = 32;
  config.knows = [secret](const net::http::request& head) {
    return text::equal_secrets(head.path.substr(0, secret.size()), secret);
  };
  const auto enqueue = [=, to = channel_, knows = config.knows](net::http::request request,
                                                                net::http::responder responder) {
    if (!knows(request)) {
      responder.respond(403, {}, std::string());
      return;
    }
    request.path.replace(0, secret.size(), fmt::format("{}/", repository));
    const memory_account account(backup_memory_owner);
    account.set(request.body.capacity(), 1);
    to->forward({std::move(request), std::move(responder), account});
  };
  url_path_ = secret;
  server_ = unwrap(net::http::server::start(std::move(config), enqueue));
  environment_ = {fmt::format("RESTIC_REPOSITORY=rest:http://127.0.0.1:{}{}", server_->port(), secret),
                  fmt::format("RESTIC_PASSWORD={}", volume.password),
                  "TMPDIR=" + directory_,
                  "RESTIC_PACK_SIZE=8",
                  "RESTIC_PROGRESS_FPS=0.5",
                  fmt::format("GOMEMLIMIT={}", budget->share(4, 128 << 20, std::size_t{2} << 30)),
                  "GOMAXPROCS=2"};
}

std::unique_ptr<storage::restic::backend> restic_runner::connect() const {
  return connect_rest_backend(server_->port(), url_path_, [channel = channel_] { channel->throw_if_canceled(); });
}

void restic_runner::check_can_continue(restic_reserve reserve) const {
  channel_->throw_if_canceled();
  if (reserve == restic_reserve::eviction) disk_.require_eviction_reserve(directory_);
  if (reserve == restic_reserve::volume) disk_.require_free_space(directory_);
}

policies::cluster::restic_output restic_runner::read_output(int descriptor, std::string_view verb,
                                                            restic_reserve reserve) const {
  constexpr int check_interval_ms = 10;
  // restic retries for minutes, but the proxy has no transient errors. A repair can succeed without the file.
  const bool needs_all_files = verb == "check" || verb == "restore" || verb == "stats" || verb == "prune";
  policies::cluster::restic_output output;
  std::string line;
  std::array<char, 4096> buffer{};
  for (;;) {
    check_can_continue(reserve);
    if (needs_all_files && output.retries_load)
      throw_restic_error(fmt::format("{} could not read a file of the repository", verb), output, false);
    pollfd readable{descriptor, POLLIN, 0};
    if (::poll(&readable, 1, check_interval_ms) <= 0) continue;
    const auto count = ::read(descriptor, buffer.data(), buffer.size());
    if (count <= 0) break;
    for (const char each : std::string_view(buffer.data(), static_cast<std::size_t>(count))) {
      if (each == '\n')
        output.read_line(std::exchange(line, {}));
      else if (line.size() < buffer.size())
        line += each;
    }
    if (!output.progress.empty()) channel_->report_progress(output.progress);
  }
  output.read_line(line);
  return output;
}

bool restic_runner::accepts(text::command_line arguments) const {
  try {
    run(arguments.add({"--help"}), restic_reserve::none);
    return true;
  } catch (const restic_failure&) {
    return false;
  }
}

policies::cluster::restic_summary restic_runner::run(const text::command_line& arguments,
                                                     restic_reserve reserve) const {
  check_can_continue(reserve);
  const auto& verb = arguments.words().at(0);
  text::command_line command{"restic", "--option=rest.connections=2", "--json"};
  command.append(arguments);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw command_error(fmt::format("create a pipe: {}", std::strerror(errno)));
  const net::process::fd output(ends[0]);
  net::process::fd input(ends[1]);
  net::process::launch launch{.argv = std::move(command), .env = environment_, .files = {{ends[1], 1}, {ends[1], 2}}};
  launch.env.push_back("RESTIC_CACHE_DIR=" + cache_directory_);
  launch.directory = directory_;
  const auto child = unwrap(net::process::start(launch));
  input.reset();
  // restic would inherit the node's protection from the OOM killer.
  if (const auto set = runtime::files::put(fmt::format("/proc/{}/oom_score_adj", child.pid), "1000"); !set)
    spdlog::info("volume_backup: oom_score_unchanged error={:?}", set.error());

  policies::cluster::restic_output result;
  try {
    result = read_output(output.number(), verb, reserve);
  } catch (const std::exception&) {
    net::owned::signal_child(child, SIGKILL);
    std::ignore = net::process::reap(child);
    throw;
  }
  const int code = net::process::reap(child);
  channel_->throw_if_canceled();
  if (code == 0) return result.summary;
  // Go exits with 2 after a runtime error. Statuses from 126 mean that restic did not start, or got a signal.
  // restic 0.14 also exits with 2 if it cannot load the snapshot to restore.
  const bool has_panicked = code == 2 && result.messages.find("creating restorer failed") == std::string::npos;
  throw_restic_error(fmt::format("{} exited with status {}", verb, code), result,
                     code < 0 || has_panicked || code >= 126);
}

} // namespace troupe::actors::kubelet
