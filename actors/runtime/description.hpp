#pragma once
#include "actors/runtime/interface/messages.hpp"
#include "policies/api/json.hpp"
#include <string_view>

namespace troupe::actors::runtime {

/// What both runtimes tell of a sandbox: names and states, for a configuration may hold secrets.
[[nodiscard]] inline api::json::object describe(const sandbox_status& s) {
  return {{"id", s.id}, {"pod", s.config.ns + "/" + s.config.name}, {"ready", s.ready}};
}

[[nodiscard]] inline api::json::object describe(const container_status& c) {
  constexpr std::string_view states[] = {"created", "running", "exited"};
  api::json::object out{{"id", c.id},
                        {"sandbox", c.sandbox},
                        {"name", c.config.name},
                        {"state", states[static_cast<std::size_t>(c.state)]}};
  if (c.state == container_state::running) out["pid"] = c.pid;
  if (c.state != container_state::exited) return out;
  out["exitCode"] = c.exit_code;
  out["reason"] = c.reason;
  return out;
}

} // namespace troupe::actors::runtime
