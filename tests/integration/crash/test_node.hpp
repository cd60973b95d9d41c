#pragma once
#include "actors/runtime/embedded/machine.hpp"

namespace troupe::crash {

struct test_pod {
  std::string name;
  std::uint16_t host_port = 0;
  std::int64_t first_user = 0; ///< Not 0: the pod has a user namespace. Otherwise it shares its PID namespace.
};

/// One life of a node process: the real runtime and the kubelet's volume code, driven in the kubelet's order. The
/// constructor recovers what the life before has left. Methods throw if a step fails.
class test_node {
public:
  explicit test_node(const actors::runtime::embedded_config& config);

  /// Loads the image of the pod unless the store has it. It shares a layer with the other images.
  void load_image(const test_pod& pod);
  void remove_image(const test_pod& pod);
  /// Adopts what works, and replaces the rest. Returns the PID of the container.
  std::uint32_t run(const test_pod& pod);
  /// Checks the volumes, the network and the address lease from inside the running container.
  void check(const test_pod& pod);
  void remove(const test_pod& pod);

private:
  using sandbox_record = actors::runtime::sandbox_record;
  using container_record = actors::runtime::container_record;
  sandbox_record* sandbox_of(const test_pod& pod);
  container_record* container_of(const test_pod& pod);
  std::vector<policies::oci::mount_point> make_volumes(const test_pod& pod);
  void remove_container(const test_pod& pod);
  void remove_sandbox(const test_pod& pod);
  std::string directory_of(const test_pod& pod) const;

  actors::runtime::embedded_config config_;
  std::shared_ptr<actors::runtime::io_thread> io_ = std::make_shared<actors::runtime::io_thread>();
  actors::runtime::machine machine_;
  actors::runtime::image_store images_;
  actors::runtime::backend::recovered state_;
};

/// Polls for up to a minute; false if the condition never holds.
bool holds_soon(const std::function<bool()>& condition);

} // namespace troupe::crash
