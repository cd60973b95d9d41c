#pragma once
#include "actors/apiserver/outbound/kubelet_client.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/node/kubelet.hpp"
#include <map>

namespace troupe::actors::outbound {

using stock_kubelet_actor = kubelet::kubelet_actor::extend_with<io_task_actor>;

struct stock_kubelet_state {
  static inline const char* name = "stock_kubelet";
  using self_pointer = stateful<stock_kubelet_state, stock_kubelet_actor::base>*;
  explicit stock_kubelet_state(self_pointer s) : self(s) {}

  using on_page = std::function<void(const untyped_promise&, const net::http::client_response&)>;
  /// Defers the current request until the kubelet has responded to a GET.
  untyped_promise get(const kubelet_connection& to, std::string target, on_page then);

  self_pointer self;
  std::shared_ptr<net::http::client> http;
  std::map<std::uint64_t, untyped_promise> promises;
  std::uint64_t last_id = 0;
};

/// Implements `kubelet_actor` with requests to a stock kubelet, so that callers treat all nodes alike.
stock_kubelet_actor::behavior_type stock_kubelet(stock_kubelet_state::self_pointer self, const kubelet_connection& to);

} // namespace troupe::actors::outbound
