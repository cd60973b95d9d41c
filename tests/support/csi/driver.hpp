#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::support {

/// A driver of the Container Storage Interface for tests. Its volumes are folders in its own; each is there when it is
/// asked for first. Root gets them mounted; for others folders stand where mounts would be.
class csi_driver {
public:
  struct options {
    std::string name, node_id = "node-1";
    std::string home;     ///< its folder, with "csi.sock", "volumes" and "calls"
    std::string registry; ///< where it registers: "<kubelet's folder>/plugins_registry"
    bool stages = true, mounts = true;
    std::int64_t volumes_max = 0;
    std::map<std::string, std::string> topology;
    /// Runs at the start of each call, with its verb. Returns the gRPC status code for the call to fail with, or 0.
    std::function<int(const std::string&)> on_call = nullptr;
  };
  /// Answers until its end.
  explicit csi_driver(options o);
  ~csi_driver();
  csi_driver(const csi_driver&) = delete;
  csi_driver& operator=(const csi_driver&) = delete;

  /// "stage v1 fs=ext4 secret.key=value": what it was asked so far, also written to the file "calls".
  [[nodiscard]] std::vector<std::string> calls() const;
  /// The next call of the verb fails with the text.
  void fail(const std::string& verb, std::string why);
  void set_volume_limit(std::int64_t count);
  /// What the kubelet said of its registration: "yes", or why not; empty: nothing yet.
  [[nodiscard]] std::string registered() const;

private:
  struct services;
  std::unique_ptr<services> services_;
};

} // namespace troupe::support
