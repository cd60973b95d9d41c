#include "actors/kubelet/backup/restic.hpp"
#include "actors/runtime/interface/files.hpp"
#include "net/certificates/digest.hpp"
#include "net/certificates/random.hpp"
#include "net/owned/process.hpp"
#include "net/process/process.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <poll.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::kubelet {

restic_runner::restic_runner(std::shared_ptr<backup_channel> channel, std::size_t repository,
                             const std::string& password, std::string directory)
    : channel_(std::move(channel)), directory_(std::move(directory)) {
  if (net::process::find_program("restic").empty())
    throw command_error("restic is not installed; run 'apt install restic' on this node");
  // Other processes of the host can connect to the port.
  const auto secret = fmt::format("/{}/", net::certificates::random_name(net::certificates::system_random(), 32));
  net::http::server_config config;
  config.limits.body_bytes_max = std::size_t{64} << 20;
  config.limits.buffered_bytes_max = std::size_t{128} << 20;
  config.limits.connections_max = 32;
  config.knows = [secret](const net::http::request& head) {
    return net::certificates::equal_secrets(head.path.substr(0, secret.size()), secret);
  };
  const auto enqueue = [=, to = channel_, knows = config.knows](net::http::request request,
                                                                net::http::responder responder) {
    if (!knows(request)) {
      responder.respond(403, {}, std::string());
      return;
    }
    request.path.replace(0, secret.size(), fmt::format("{}/", repository));
    const std::lock_guard guard(to->mutex);
    std::erase_if(to->requests, [](const repository_request& each) { return each.responder.closed(); });
    to->requests.push_back({std::move(request), std::move(responder)});
  };
  server_ = unwrap(net::http::server::start(std::move(config), enqueue));
  environment_ = {fmt::format("RESTIC_REPOSITORY=rest:http://127.0.0.1:{}{}", server_->port(), secret),
                  "RESTIC_PASSWORD=" + password,
                  "RESTIC_CACHE_DIR=" + directory_ + "/cache",
                  "TMPDIR=" + directory_,
                  "RESTIC_PACK_SIZE=8",
                  "RESTIC_PROGRESS_FPS=0.5",
                  "GOMAXPROCS=2"};
}

void restic_runner::read_line(std::string_view line, api::json::object& summary, std::string& errors) const {
  constexpr std::size_t error_bytes_max = 1000;
  auto message = api::parse_or_empty(line.substr(std::min(line.find('{'), line.size())));
  const auto type = api::string_at(message, {"message_type"});
  if (type == "status") {
    channel_->report("progress", fmt::format("saving, {} of {} MiB read", api::int_at(message, {"bytes_done"}) >> 20,
                                             api::int_at(message, {"total_bytes"}) >> 20));
  } else if (type == "summary") {
    summary = std::move(message);
  } else {
    for (const auto* symptom : {"not found pack file", "with unexpected size"})
      if (line.find(symptom) != std::string_view::npos) summary["damaged"] = true;
    errors.append(line).append(" ");
    errors.erase(0, errors.size() - std::min(errors.size(), error_bytes_max));
  }
}

bool restic_runner::accepts(text::command_line arguments) const {
  try {
    run(arguments.add({"--help"}));
    return true;
  } catch (const command_error&) {
    return false;
  }
}

api::json::object restic_runner::run(const text::command_line& arguments, std::uintmax_t free_bytes_min) const {
  channel_->throw_if_canceled();
  const auto& verb = arguments.words().at(0);
  text::command_line command{"restic", "--option=rest.connections=2", "--json"};
  command.append(arguments);
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw command_error(fmt::format("create a pipe: {}", std::strerror(errno)));
  const net::process::fd output(ends[0]);
  net::process::fd input(ends[1]);
  net::process::launch launch{.argv = std::move(command), .env = environment_, .files = {{ends[1], 1}, {ends[1], 2}}};
  launch.directory = directory_;
  const auto child = unwrap(net::process::start(launch));
  input.reset();
  // restic would inherit the node's protection from the OOM killer.
  if (const auto set = runtime::files::put(fmt::format("/proc/{}/oom_score_adj", child.pid), "1000"); !set)
    spdlog::info("volume_backup: oom_score_unchanged error={:?}", set.error());

  api::json::object summary;
  std::string line, errors;
  std::array<char, 4096> buffer{};
  bool is_full = false;
  while (!channel_->canceled && !is_full) {
    std::error_code unknown; // restic reports a disk that fails.
    is_full = std::filesystem::space(directory_, unknown).available < free_bytes_min;
    pollfd readable{output.number(), POLLIN, 0};
    if (::poll(&readable, 1, 100) <= 0) continue;
    const auto count = ::read(output.number(), buffer.data(), buffer.size());
    if (count <= 0) break;
    for (const char each : std::string_view(buffer.data(), static_cast<std::size_t>(count))) {
      if (each == '\n')
        read_line(std::exchange(line, {}), summary, errors);
      else if (line.size() < buffer.size())
        line += each;
    }
  }
  if (channel_->canceled || is_full) net::owned::signal_child(child, SIGKILL);
  const int code = net::process::reap(child);
  channel_->throw_if_canceled();
  if (is_full) throw command_error("the disk is almost full; free some space, or choose another node");
  if (code != 0)
    throw command_error(fmt::format("restic {} exited with status {}: {}", verb, code,
                                    text::escape_controls(text::trim(errors + line))));
  return summary;
}

} // namespace troupe::actors::kubelet
