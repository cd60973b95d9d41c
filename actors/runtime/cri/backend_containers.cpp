#include "actors/runtime/cri/backend.hpp"
#include "actors/runtime/cri/cri.hpp"
#include "actors/runtime/cri/messages.hpp"
#include "actors/runtime/embedded/confinement.hpp"
#include "actors/runtime/embedded/log_rotation.hpp"
#include "actors/runtime/embedded/machine.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/host_logs.hpp"
#include "net/owned/directory.hpp"
#include "policies/text/error.hpp"
#include <algorithm>
#include <chrono>
#include <csignal>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cri {

namespace files = runtime::files;
namespace oci = policies::oci;
using namespace std::chrono_literals;

error_or<container_record> cri_backend::make_container(const sandbox_record& s, container_record c) {
  auto& config = c.status.config;
  auto& ref = config.image_ref.empty() ? config.image : config.image_ref;
  if (std::any_of(config.mounts.begin(), config.mounts.end(), [](auto& m) { return !m.image.empty(); })) {
    auto runtime = identify(config_.endpoint);
    if (auto done = check_image_volumes(config, runtime.name, runtime.version); !done) return failure(done.error());
  }
  v1::ImageStatusRequest which;
  which.mutable_image()->set_image(ref);
  auto image = client_.call(which);
  if (!image) return tl::unexpected(text_of(image.error()));
  if (!image->has_image()) return failure(fmt::format("image \"{}\": not found", ref));
  auto known = image_of(image->image());
  config.limits = cgroups_.supported(std::move(config.limits));
  v1::CreateContainerRequest r;
  r.set_pod_sandbox_id(s.status.id);
  *r.mutable_config() =
      container_message(config, s.status.config,
                        {config_.node.instance, known.user, limits_.oom_score_min, s.status.config.log_directory,
                         runtime::thermal_throttle_paths(), known.user_name});
  *r.mutable_sandbox_config() = sandbox_message(s.status.config, config_.node.instance, s.cgroup);
  // Runtimes make the file, not its directory.
  const runtime::host_logs logs(where_.data);
  if (auto done = logs.prepare(config.log_path); !done) return tl::unexpected(done.error());
  auto made = client_.call(r);
  if (!made) return tl::unexpected(text_of(made.error()));
  c.status.id = made->container_id();
  logs.link(config, c.status.id);
  c.status.created_us = env_->now().time_since_epoch().count();
  c.status.image_id = known.id;
  c.status.image_ref = known.digests.empty() ? known.id : known.digests.front();
  c.cgroup = s.cgroup + "/" + c.status.id;
  c.stop_signal = config.stop_signal.empty() ? 0 : oci::signal_number(config.stop_signal);
  if (auto done = save(c); !done) {
    report(remove_container(c), "remove the container", c.status.id);
    return tl::unexpected(done.error());
  }
  return c;
}

error_or<container_record> cri_backend::start_container(const container_record& c) {
  auto r = container_request<v1::StartContainerRequest>(c.status.id);
  if (auto done = client_.call(r); !done) return tl::unexpected(text_of(done.error()));
  auto started = c;
  auto status = client_.call(status_request(c.status.id));
  if (!status) { // The container runs, so the start must not fail. Without a PID, its status is polled.
    report(tl::unexpected(text_of(status.error())), "read the status of the started container", c.status.id);
    status = v1::ContainerStatusResponse();
    status->mutable_status()->set_started_at(env_->now().time_since_epoch().count() * 1000);
  }
  // One that has ended already counts as running until it is collected.
  started.status.state = runtime::container_state::running;
  started.status.started_us = status->status().started_at() / 1000;
  started.status.pid = process_of(status->info());
  started.cgroup = cgroup_of(status->info(), c.cgroup);
  if (status->status().user().has_linux_user()) {
    const auto& user = status->status().user().linux_user();
    started.status.uid = user.uid();
    started.status.gid = user.gid();
    started.status.groups.assign(user.supplemental_groups().begin(), user.supplemental_groups().end());
  }
  started.start_ticks = runtime::start_ticks(started.status.pid);
  report(save(started), "save the state of the container", c.status.id);
  look_after(c.status.id, {started.status.pid, started.start_ticks});
  return started;
}

error_or<> cri_backend::signal(const container_record& c, int number) {
  auto r = container_request<v1::StopContainerRequest>(c.status.id);
  if (number == SIGKILL) return ignore_missing(client_.call(r));
  // Its own signal, which runtimes do not know of.
  if (c.stop_signal != 0 && c.status.pid != 0) {
    runtime::signal_process(c.status.pid, c.start_ticks, c.stop_signal);
    return {};
  }
  // The runtime sends the image's signal. Who waits here kills it when the grace period is over.
  r.set_timeout(std::chrono::seconds(24h).count());
  client_.begin(r, [id = c.status.id](const net::cri::answer<v1::StopContainerResponse>& done) {
    if (!done && !done.error().is(net::cri::code::not_found))
      spdlog::info("cri: stop_ended container={} why=\"{}\"", id, done.error().message);
  });
  return {};
}

container_record cri_backend::collect(const container_record& c) {
  if (c.status.state == runtime::container_state::exited) return c;
  auto out = c;
  auto status = client_.call(status_request(c.status.id));
  if (!status && !status.error().is(net::cri::code::not_found)) return c; // Looked at again later.
  if (!status) {
    out.status.state = runtime::container_state::exited;
    out.status.exit_code = 255;
    out.status.reason = "Unknown";
    out.status.finished_us = env_->now().time_since_epoch().count();
  } else if (status->status().state() == v1::CONTAINER_EXITED) {
    take_status(status->status(), out.status);
  } else {
    out.is_exit_pending = !runtime::is_running(c.status.pid, c.start_ticks);
    return out;
  }
  forget(c.status.id);
  if (auto message = runtime::termination_message(out.status.config, out.status.exit_code); !message.empty())
    out.status.message = message;
  report(runtime::limit_finished_log(c.status.config, api::format_time(env_->now())), "rotate the log", c.status.id);
  out.status.pid = 0;
  report(save(out), "save the exit of the container", c.status.id);
  // Who follows the log looks there.
  (void)files::write(where_.exit_file(c.status.id), fmt::to_string(out.status.exit_code));
  return out;
}

error_or<> cri_backend::remove_container(const container_record& c) {
  forget(c.status.id);
  runtime::host_logs(where_.data).unlink(c.status.config, c.status.id);
  auto r = container_request<v1::RemoveContainerRequest>(c.status.id);
  if (auto done = ignore_missing(client_.call(r)); !done) return done;
  (void)net::owned::directory(where_.exits()).remove(c.status.id);
  return net::owned::directory(where_.containers()).remove(c.status.id);
}

error_or<> cri_backend::rotate_log(const container_record& c, std::uint32_t keep) {
  if (auto done = runtime::host_logs(where_.data).prepare(c.status.config.log_path); !done) return done;
  return runtime::rotate_log_file(c.status.config, api::format_time(env_->now()), keep, [&] {
    return outcome_of(client_.call(container_request<v1::ReopenContainerLogRequest>(c.status.id)));
  });
}

} // namespace troupe::actors::cri
