#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/runtime/hollow/hollow.hpp"
#include "actors/runtime/hollow/packed.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

struct hollow_state {
  static inline const char* name = "hollow_runtime";
  using self_pointer = stateful<hollow_state, runtime_actor::base>*;
  explicit hollow_state(self_pointer s) : self(s) {}

  template <class T> using promise = response_promise<T>;
  caf::result<shared<sandbox_status>> run_sandbox(const shared<sandbox_config>& config);
  void sandbox_made(const std::string& id);
  void stop_sandbox(const std::string& id);
  void remove_sandbox(const std::string& id);
  caf::result<shared<inventory>> list() const;
  caf::result<container_id> create(const std::string& sandbox, const shared<container_config>& config);
  caf::result<void> start(const std::string& id);
  void started(const std::string& id);
  caf::result<void> stop(const std::string& id, std::uint32_t grace);
  void end(const std::string& id, std::int32_t code);
  void ended_by_itself(const std::string& id);
  void remove(const std::string& id);
  caf::result<shared<container_status>> status(const std::string& id) const;
  caf::result<exec_result> exec(const std::string& id, const std::vector<std::string>& command) const;
  caf::result<shared<std::vector<container_usage>>> stats() const;

  struct sandbox_entry {
    packed<sandbox_status> initial; ///< Its annotations can be large, so work for a container must not unpack it.
    std::map<std::string, std::string> directives; ///< The annotations that control the simulation
    std::uint32_t address = 0;  ///< host part; 0: none
    bool ready = false;
    std::vector<promise<shared<sandbox_status>>> making{}; ///< waits for the delay

    [[nodiscard]] sandbox_status status() const;
  };
  struct container_entry {
    packed<container_status> status;
    std::string sandbox;
    caf::actor_clock::time_point running_since{}; ///< its CPU time does not jump with the wall clock
    std::vector<promise<void>> starting{}, stopping{};
  };
  void notify(container_event::kind what, const container_status& s);
  [[nodiscard]] std::int64_t now_us() const { return env->now().time_since_epoch().count(); }

  self_pointer self;
  [[nodiscard]] std::string new_id();

  environment_ptr env;
  hollow_config config;
  std::map<std::string, sandbox_entry> sandboxes;
  std::map<std::string, container_entry> containers;
  std::vector<caf::actor> subscribers;
  std::vector<policies::network::subnet> cidrs;
  std::uint32_t hosts = 0;           ///< How many addresses the smallest of them has
  std::uint32_t next = 2;            ///< host part to try next; those given back last are used last
  std::set<std::uint32_t> taken;
  std::uint64_t ids = 0;
  std::int64_t begun_us = 0; ///< UTC
};

runtime_actor::behavior_type hollow_pods(hollow_state::self_pointer self, environment_ptr env, hollow_config config);

} // namespace troupe::actors::runtime
