#pragma once
#include "actors/framework/base/environment.hpp"
#include "policies/text/ip.hpp"
#include <memory>
#include <string>
#include <vector>

namespace troupe::actors::proxy {

/// Tracks whether the kernel's rules are up to date, and serves the health and metrics ports of kube-proxy.
class proxy_status {
public:
  /// `health_address` is where the health port listens. If it is empty, neither port is opened.
  proxy_status(environment_ptr env, std::string health_address, const std::vector<text::ip_family>& families);
  ~proxy_status();

  /// Tries to open the ports that are not open yet. Another process may be using them.
  void open_ports();
  void set_node_eligible(bool eligible);
  void change_queued();
  void endpoints_changed();
  void sync_started();
  void sync_finished();

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::actors::proxy
