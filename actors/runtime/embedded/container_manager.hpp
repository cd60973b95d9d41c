#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/runtime/backend.hpp"
#include "actors/runtime/embedded/cgroups.hpp"
#include "actors/runtime/embedded/processes.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/layout.hpp"
#include "policies/runtime/interface/handler.hpp"
#include "policies/runtime/spec.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::runtime {

/// Creates the OCI bundles of containers and runs them under conmon. `backend` documents the operations. The object
/// keeps no container state in memory, so worker threads share it without a lock.
class container_manager {
public:
  /// `owner` receives the health problems.
  container_manager(const embedded_config& config, const environment& env, const cgroups& groups,
                    const exit_watcher& exits, const backend& owner);

  error_or<std::string> installed_program(const std::string& handler) const;
  error_or<container_record> create(const sandbox_record& s, container_record c);
  error_or<container_record> start(const container_record& c);
  /// Lets the process that the OCI runtime has created execute the command.
  error_or<> execute(const container_record& c) const;
  error_or<> signal(const container_record& c, int number);
  container_record collect(const container_record& c);
  void release(const container_record& c);
  error_or<> remove(const container_record& c);
  error_or<> save(const container_record& c) const { return write_state(where_.container(c.status.id), c); }

private:
  error_or<> mount_root(const sandbox_record& s, const container_record& c, const stored_image& image);
  /// Mounts the container's image volumes, and sets their host paths.
  error_or<> mount_image_volumes(container_record& c);
  std::string pid_namespace(const sandbox_record& s, const container_record& c) const;
  error_or<policies::oci::spec_input> spec_input(const sandbox_record& s, const container_record& c,
                                                 const stored_image& image) const;
  [[nodiscard]] owned_cgroup own(const std::string& cgroup) const { return {config_.instance, cgroup}; }
  [[nodiscard]] std::int64_t now_us() const { return env_.now().time_since_epoch().count(); }

  const embedded_config& config_;
  const environment& env_;
  const cgroups& cgroups_;
  const exit_watcher& exits_;
  const backend& owner_;
  layout where_{config_};
  image_store images_{where_.images()};
  policies::oci::machine_limits limits_;
};

/// Why this host uses runc for pods without a RuntimeClass; empty if it uses crun.
[[nodiscard]] std::string_view runc_fallback_reason();
/// The OCI runtime that runs this container.
[[nodiscard]] std::string program_of(const layout& where, const std::string& container);
/// What this process may give to containers: its capability bounds and lowest OOM score.
[[nodiscard]] policies::oci::machine_limits machine_limits();

} // namespace troupe::actors::runtime
