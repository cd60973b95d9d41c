#pragma once
#include "actors/framework/base/response.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <string>

namespace troupe::actors::runtime {

/// Sends requests to a container runtime on behalf of one actor. It only refers to its arguments. interface.hpp
/// documents the requests and their responses.
class client {
  template <class... Ts> auto to_pods(Ts&&... fields) const {
    return send_request(caller_, runtime_.pods, timeout_, std::forward<Ts>(fields)...);
  }
  template <class... Ts> auto to_images(Ts&&... fields) const {
    return send_request(caller_, runtime_.images, timeout_, std::forward<Ts>(fields)...);
  }

public:
  client(actor_core& caller, const handles& runtime, caf::timespan timeout)
      : caller_(caller), runtime_(runtime), timeout_(timeout) {}
  [[nodiscard]] client with_timeout(caf::timespan timeout) const { return {caller_, runtime_, timeout}; }

  auto status() const { return to_pods(version_atom::value); }
  auto list() const { return to_pods(list_atom::value); }
  auto stats(detail wanted) const { return to_pods(stats_atom::value, wanted); }

  auto run_sandbox(sandbox_config&& config) const { return to_pods(run_atom::value, share(std::move(config))); }
  auto resize(const shared<pod_limits>& limits) const { return to_pods(resize_atom::value, limits); }
  auto stop_sandbox(const std::string& id) const { return to_pods(stop_atom::value, sandbox_id{id}); }
  auto remove_sandbox(const std::string& id) const { return to_pods(remove_atom::value, sandbox_id{id}); }

  auto create_container(const std::string& sandbox, container_config&& config) const {
    return to_pods(create_atom::value, sandbox_id{sandbox}, share(std::move(config)));
  }
  auto start_container(const container_id& id) const { return to_pods(start_atom::value, id); }
  auto inspect_container(const container_id& id) const { return to_pods(status_atom::value, id); }
  /// The grace period extends the timeout.
  auto stop_container(const container_id& id, std::uint32_t grace_seconds) const {
    return with_timeout(timeout_ + std::chrono::seconds(grace_seconds)).to_pods(stop_atom::value, id, grace_seconds);
  }
  auto exec(const std::string& id, const std::vector<std::string>& command, std::uint32_t limit_ms) const {
    return to_pods(exec_atom::value, container_id{id}, command, limit_ms);
  }
  auto rotate_log(const container_id& id, std::uint32_t keep) const { return to_pods(rotate_atom::value, id, keep); }
  auto open_session(session_request&& session, const caf::actor& peer) const {
    return send_request(caller_, runtime_.sessions, timeout_, open_atom::value, share(std::move(session)), peer);
  }

  auto list_images() const { return to_images(list_atom::value); }
  auto image_status(const std::string& image) const { return to_images(status_atom::value, image); }
  auto pull_image(pull_request&& pull) const { return to_images(pull_atom::value, share(std::move(pull))); }
  auto pull_status(const std::string& image) const { return to_images(progress_atom::value, image); }
  auto remove_image(const std::string& image) const { return to_images(remove_atom::value, image); }
  auto image_disk_usage() const { return to_images(stats_atom::value); }

private:
  actor_core& caller_;
  const handles& runtime_;
  caf::timespan timeout_;
};

} // namespace troupe::actors::runtime
