#pragma once
#include "actors/runtime/backend.hpp"
#include "actors/runtime/cri/cri.hpp"
#include "actors/runtime/cri/messages.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/embedded/io_thread.hpp"
#include "actors/runtime/embedded/pod_network.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "actors/runtime/network_monitor.hpp"
#include "net/cri/client.hpp"
#include "policies/runtime/spec.hpp"
#include "policies/text/error.hpp"
#include <map>
#include <memory>

namespace troupe::actors::cri {

using runtime::container_record;
using runtime::sandbox_record;

/// A failed call as Go prints it.
[[nodiscard]] std::string text_of(const net::cri::failure& f);

template <class Response> error_or<> outcome_of(const net::cri::answer<Response>& done) {
  if (!done) return tl::unexpected(text_of(done.error()));
  return {};
}
/// The same, but "not found" is a success.
template <class Response> error_or<> ignore_missing(const net::cri::answer<Response>& done) {
  return !done && done.error().is(net::cri::code::not_found) ? error_or<>() : outcome_of(done);
}

template <class Request> Request container_request(const std::string& id) {
  Request out;
  out.set_container_id(id);
  return out;
}

/// Requests everything that the runtime knows about a container.
[[nodiscard]] v1::ContainerStatusRequest status_request(const std::string& id);

/// Does the work of sandboxes and containers by calls to a runtime. What the runtime does not keep (the whole
/// configuration, where messages of ended containers lie) is in state files as those of the embedded runtime.
class cri_backend final : public runtime::backend {
public:
  cri_backend(cri_config config, environment_ptr env, std::shared_ptr<runtime::io_thread> io);

  recovered recover() override;
  std::vector<runtime::condition> conditions() override;
  error_or<> keep_ports(const sandbox_record&) override { return {}; } // The runtime's.
  error_or<> update_qos(const policies::oci::limits_by_cgroup& pods) override;
  error_or<> set_pod_cidr(const std::string& cidr) override;
  error_or<> prepare_network() override;
  error_or<sandbox_record> make_sandbox(sandbox_record wanted) override;
  error_or<> stop_sandbox(const sandbox_record& s) override;
  error_or<> remove_sandbox(const sandbox_record& s) override;
  bool sandbox_lives(const sandbox_record& s) override;
  error_or<> resize(const sandbox_record& s, const policies::oci::resources& before,
                    const std::vector<container_record>& containers) override;
  error_or<container_record> make_container(const sandbox_record& s, container_record wanted) override;
  error_or<container_record> start_container(const container_record& c) override;
  error_or<> signal(const container_record& c, int number) override;
  container_record collect(const container_record& c) override;
  error_or<> remove_container(const container_record& c) override;
  error_or<> rotate_log(const container_record& c, std::uint32_t keep) override;
  std::vector<runtime::container_usage> stats(const std::vector<sandbox_record>& sandboxes,
                                              const std::vector<container_record>& containers,
                                              runtime::detail wanted) override;
  void exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
            std::stop_token stop, std::function<void(runtime::exec_result)> done) override;
  void watch(std::function<void(std::string)> ended) override;

  [[nodiscard]] const runtime::layout& where() const noexcept { return where_; }
  [[nodiscard]] std::string network_namespace(const std::string& sandbox) const;
  [[nodiscard]] net::cri::client& client() noexcept { return client_; }

  recovered switch_network() override;
  /// Starts to poll the runtime's network status if the network is external.
  void monitor_network();

  void end_everything();
  [[nodiscard]] std::vector<std::string> purge_everything();

private:
  struct process {
    std::uint32_t pid = 0; ///< 0: the runtime does not say
    std::uint64_t ticks = 0;
  };
  error_or<> save(const sandbox_record& s) const;
  error_or<> save(const container_record& c) const;
  /// Removes the pod's cgroup unless another sandbox uses it.
  void release_cgroup(const sandbox_record& s);
  void remove_own_network_file();
  void look_after(const std::string& id, process p);
  void forget(const std::string& id);

  cri_config config_;
  environment_ptr env_;
  std::shared_ptr<runtime::io_thread> io_;
  runtime::layout where_;
  runtime::cgroups cgroups_;
  runtime::pod_network network_;
  policies::oci::machine_limits limits_;
  net::cri::client client_;
  std::function<void(std::string)> ended_; ///< set once by `watch`, before anything is started
  /// The containers and sandboxes whose exit is awaited. Only the I/O thread uses the map.
  std::shared_ptr<std::map<std::string, process>> living_ = std::make_shared<std::map<std::string, process>>();
  std::optional<runtime::network_monitor> monitor_;
};

} // namespace troupe::actors::cri
