#pragma once
#include "actors/runtime/interface/embedded.hpp"
#include <string>

namespace troupe::actors::runtime {

/// Of directories with logs of containers: for root, and for collectors in its group.
constexpr unsigned log_mode = 0750;
/// The umask of programs that work in containers: by it runc makes the places of mounts, which containers of any user
/// walk, and gives it to commands.
constexpr int container_mask = 022;

/// Where the embedded runtime keeps what.
///
///   <data_dir>/images               image store
///   <data_dir>/layers/<container>   writable layer: upper/, work/
///   <data_dir>/cni/<sandbox>        attachment to an external network: request.json, result.json
///   <run_dir>/boot_id               the kernel that the rest of run_dir belongs to
///   <run_dir>/s/<sandbox>/          state.json, net, ipc, uts (pinned), shm/, resolv.conf, hostname
///   <run_dir>/c/<container>/        state.json, config.json, rootfs/ (overlay), attach, ctl, pid
///   <run_dir>/exits/<container>     exit code, written by conmon
///   <run_dir>/runc, <run_dir>/ipam  state of runc (others beside it) and of the address plugin
///   <run_dir>/custom/<file name>    state of a custom handler's runtime
struct layout {
  explicit layout(const embedded_config& c) : data(c.data_dir), run(c.run_dir) {}
  std::string data, run;

  [[nodiscard]] std::string images() const { return data + "/images"; }
  [[nodiscard]] std::string layers() const { return data + "/layers"; }
  [[nodiscard]] std::string layer(const std::string& container) const { return layers() + "/" + container; }
  [[nodiscard]] std::string attachments() const { return data + "/cni"; }
  [[nodiscard]] std::string attachment(const std::string& sandbox) const { return attachments() + "/" + sandbox; }
  [[nodiscard]] std::string sandboxes() const { return run + "/s"; }
  [[nodiscard]] std::string sandbox(const std::string& id) const { return sandboxes() + "/" + id; }
  [[nodiscard]] std::string network_namespace(const std::string& id) const { return sandbox(id) + "/net"; }
  [[nodiscard]] std::string containers() const { return run + "/c"; }
  [[nodiscard]] std::string container(const std::string& id) const { return containers() + "/" + id; }
  [[nodiscard]] std::string exits() const { return run + "/exits"; }
  [[nodiscard]] std::string exit_file(const std::string& container) const { return exits() + "/" + container; }
  [[nodiscard]] std::string custom_states() const { return run + "/custom"; }
  /// The state directory of an OCI runtime. `program` is a name, or the absolute path of a custom runtime.
  [[nodiscard]] std::string state_of(const std::string& program) const {
    return program.starts_with('/') ? custom_states() + program.substr(program.rfind('/')) : run + "/" + program;
  }
  /// Names the program of a container that runc doesn't run.
  [[nodiscard]] std::string program_file(const std::string& container) const {
    return this->container(container) + "/program";
  }
  [[nodiscard]] std::string ipam() const { return run + "/ipam"; }
};

} // namespace troupe::actors::runtime
