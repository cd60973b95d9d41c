#pragma once
#include "actors/framework/settings/fwd.hpp"
#include <cstdint>
#include <string>

namespace troupe::actors::runtime {

/// `cri` is a runtime of the host, such as containerd.
enum class runtime_kind : std::uint8_t { embedded, hollow, cri };

struct runtime_options {
  runtime_kind kind = runtime_kind::embedded;
  std::string endpoint;              ///< For `cri`, such as "unix:///run/containerd/containerd.sock"
  std::string handlers;              ///< For the embedded runtime: a comma-separated list of NAME=PATH
  std::uint32_t hollow_delay_ms = 0; ///< From the binding of a hollow pod to its start

  // These two use the syntax of the flag and of cluster.json: "embedded", "hollow", or an endpoint.
  void select(std::string_view runtime);
  [[nodiscard]] std::string selected() const;
};

void declare_settings(settings::table& table);

} // namespace troupe::actors::runtime
