#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/task.hpp"
#include "policies/kubelet/volumes/pod_certificate.hpp"
#include <memory>

namespace troupe::actors::kubelet {

class pod_context;

/// Requests and refreshes the certificates of one pod. The pod reloads its volumes after a signer's decision.
class pod_certificates {
public:
  explicit pod_certificates(pod_context& context) : context_(context) {}

  /// Only the first call has an effect.
  void start();
  /// Whether a certificate is missing, and it is too early to report that.
  [[nodiscard]] bool is_starting() const;
  [[nodiscard]] std::span<const policies::node::certificate_state> states() const { return states_; }

private:
  task<> run();
  /// Takes the next step for each certificate that is due.
  task<> sync();
  task<> create_request(policies::node::certificate_state& state);
  /// Returns whether the signer has decided.
  task<bool> read_request(policies::node::certificate_state& state);
  /// Throws `volume_error` for an HTTP error other than AlreadyExists.
  task<shared<apiserver::reply>> call(shared<apiserver::call> request);
  void report();

  pod_context& context_;
  std::vector<policies::node::certificate_state> states_; ///< Not resized after `start`, so tasks can refer to items.
  std::vector<std::shared_ptr<void>> gauges_;
  std::string warning_reason_;
  api::time_point warned_at_{};
  bool started_ = false;
};

} // namespace troupe::actors::kubelet
