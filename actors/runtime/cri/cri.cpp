#include "actors/runtime/cri/cri.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/runtime/cri/backend.hpp"
#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/cri/messages.hpp"
#include "actors/runtime/cri/network_file.hpp"
#include "actors/runtime/cri/remote_session.hpp"
#include "actors/runtime/embedded/change_notifier.hpp"
#include "actors/runtime/images/images.hpp"
#include "actors/runtime/network_switch.hpp"
#include "actors/runtime/pods.hpp"
#include "actors/runtime/sessions.hpp"
#include "policies/text/error.hpp"
#include <caf/actor_system.hpp>
#include <chrono>
#include <fmt/format.h>

namespace troupe::actors::cri {

namespace {

using runtime::disk_usage;
using runtime::image_info;

/// A null handle for an image that is not there.
error_or<shared<image_info>> handle_of(error_or<std::optional<image_info>> found) {
  if (!found) return tl::unexpected(std::move(found.error()));
  auto& image = *found;
  return image ? share(std::move(*image)) : shared<image_info>{};
}

/// The images of a runtime behind a socket.
runtime::images_actor::behavior_type images(runtime::images_state::self_pointer self, const std::string& endpoint,
                                            const environment_ptr& env, std::uint32_t pulls) {
  auto* state = &self->state;
  const auto client = std::make_shared<net::cri::client>(endpoint);
  state->start(env, pulls);
  return {
      [=](load_atom, const std::string& path) {
        return state->in_lane<std::vector<std::string>>("load", [=] { return import_image(endpoint, path); });
      },
      [=](list_atom) {
        return state->in_lane<shared<image_list>>("read", [=] {
          return list_images(*client).map([](auto&& all) { return share(std::forward<decltype(all)>(all)); });
        });
      },
      [=](runtime::pull_atom, const shared<runtime::pull_request>& request) {
        const auto pull = state->track_pull(*request);
        return state->in_lane<shared<image_info>>(
            request->image, [=] { return handle_of(pull_image(*client, *request, pull->stop.get_token())); });
      },
      [=](cancel_atom, std::uint64_t id) { state->cancel_pull(id); },
      [](runtime::progress_atom, const std::string&) { return runtime::pull_progress{}; },
      [=](status_atom, const std::string& name) {
        return state->in_lane<shared<image_info>>("read", [=] { return handle_of(find_image(*client, name)); });
      },
      [=](remove_atom, const std::string& name) {
        return state->in_lane<void>("remove", [=] { return remove_image(*client, name); });
      },
      [=](stats_atom) { return state->in_lane<disk_usage>("usage", [=] { return usage_of_images(*client); }); },
      [=](runtime::done_atom, std::uint32_t worker, const std::string& lane, const runtime::continuation& next) {
        state->pool->done(worker, lane, next);
      },
  };
}

/// The address of the streams of a command, or why there is none.
tl::expected<std::string, net::cri::failure> ask_for_streams(net::cri::client& client,
                                                             const runtime::session_request& r) {
  auto& what = r.what;
  const auto send = [&](auto request) {
    request.set_container_id(r.container);
    request.set_stdin(what.in);
    request.set_stdout(what.out);
    request.set_stderr(what.err && !what.tty); // A terminal has one output.
    request.set_tty(what.tty);
    return client.call(request).map([](const auto& answer) { return answer.url(); });
  };
  if (what.what == streams::kind::attach) return send(v1::AttachRequest());
  v1::ExecRequest exec;
  exec.mutable_cmd()->Add(what.command.begin(), what.command.end());
  return send(std::move(exec));
}

} // namespace

error_or<> check_endpoint(const std::string& endpoint) {
  net::cri::client client(endpoint);
  v1::VersionRequest r;
  r.set_version("v1");
  auto version = client.call(r);
  if (version) return {};
  if (!version.error().is(net::cri::code::unimplemented))
    return failure(error_code::unavailable,
                   fmt::format("cannot connect to the container runtime at {}: {}", endpoint, version.error().message));
  // Packages of Docker bring containerd so.
  return failure(error_code::unsupported,
                 fmt::format("{} does not serve the CRI: in containerd's configuration, \"cri\" must not be in "
                             "disabled_plugins, and its section must be valid",
                             endpoint));
}

error_or<> check_external_network(const std::string& endpoint) {
  net::cri::client client(endpoint);
  return check_network(client);
}

identity identify(const std::string& endpoint) {
  using namespace std::chrono_literals;
  net::cri::client client(endpoint);
  v1::VersionRequest r;
  r.set_version("v1");
  for (const auto deadline = std::chrono::steady_clock::now() + 2s; std::chrono::steady_clock::now() < deadline;) {
    if (auto found = client.call(r)) {
      identity out{found->runtime_name(), found->runtime_version()};
      auto status = client.call(v1::StatusRequest{});
      if (!status) return out;
      for (auto& h : status->runtime_handlers())
        out.handlers.push_back({h.name(), h.features().recursive_read_only_mounts(), h.features().user_namespaces()});
      out.groups_policy = status->features().supplemental_groups_policy();
      return out;
    }
    client.wait_for_connection_change(100ms);
  }
  return {};
}

runtime::handles spawn_cri(caf::actor_system& system, environment_ptr env, cri_config config) {
  auto io = std::make_shared<runtime::io_thread>();
  auto loop = net::http::loop::start("cri_streams");
  auto workers = config.node.workers, pulls = config.node.image_pulls;
  auto endpoint = config.endpoint;
  runtime::backend::recovered found;
  found.needs_network_switch = runtime::network_changed(config.node);
  auto back = std::make_shared<cri_backend>(std::move(config), env, io);
  if (!found.needs_network_switch) found = back->recover();
  back->monitor_network();
  auto command = [=](const runtime::session_request& r, weak_handle<> session) -> std::shared_ptr<runtime::pump> {
    auto url = ask_for_streams(back->client(), r);
    if (!url) return runtime::failed_session(std::move(session), runtime::failure_status(text_of(url.error())));
    auto where = parse_stream_url(*url);
    if (!where)
      return runtime::failed_session(
          std::move(session), runtime::failure_status(fmt::format(
                                  "the runtime's streaming URL {} is not supported: it must use plain HTTP", *url)));
    return std::make_shared<remote_session>(io, loop, std::move(session), r.what, std::move(*where));
  };
  auto context = std::make_shared<runtime::session_context>(runtime::session_context{
      back->where(), [back](const std::string& sandbox) { return back->network_namespace(sandbox); }, command, io,
      std::make_shared<runtime::change_notifier>(io->context()), env});
  return {.pods = system.spawn(runtime::pods, std::shared_ptr<runtime::backend>(back), env, workers, std::move(found)),
          .images = system.spawn(images, endpoint, env, pulls),
          .sessions = system.spawn(runtime::sessions, context)};
}

void end_containers(const cri_config& config) {
  std::make_shared<cri_backend>(config, environment::production(), std::make_shared<runtime::io_thread>())
      ->end_everything();
}

std::vector<std::string> purge(const cri_config& config) {
  return std::make_shared<cri_backend>(config, environment::production(), std::make_shared<runtime::io_thread>())
      ->purge_everything();
}

} // namespace troupe::actors::cri
