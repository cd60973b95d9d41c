#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::support {

/// A device plugin with a socket beside the kubelet's. Containers get for a device "ID" the variable DEVICE_ID=yes, the
/// node /dev/ID, which is /dev/null, and the folder of the plugin at /plugin.
class device_plugin {
public:
  struct options {
    std::string resource;  ///< "example.com/thing"
    std::string directory; ///< with "kubelet.sock"
    std::string home;      ///< a folder of its own, where it writes down what it is asked, in the file "calls"
    bool prefers_last = false;
    bool prepares = false; ///< wants to be asked before each start
    /// Runs at the start of each call, and may block. The call fails if it returns false.
    std::function<bool(const std::string& method)> on_call = nullptr;
  };
  /// Listens; `join` registers it.
  device_plugin(options o, std::map<std::string, bool> devices);
  ~device_plugin();
  device_plugin(const device_plugin&) = delete;
  device_plugin& operator=(const device_plugin&) = delete;

  /// Empty, or the kubelet's refusal.
  std::string join(const std::string& version = "v1beta1");
  /// The socket also serves the registration interface of plugins_registry.
  [[nodiscard]] std::string socket() const;
  /// Devices by id, and whether each works.
  void offer(std::map<std::string, bool> devices);
  [[nodiscard]] std::vector<std::string> calls() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace troupe::support
