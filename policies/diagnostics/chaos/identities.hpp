#pragma once
#include <cstdint>
#include <map>
#include <string>

namespace troupe::policies::chaos {

/// Pods whose names mean something, as those of a StatefulSet, never run twice at a time: a new one starts when the old
/// one has ended, wherever that was. Told by the runtimes, not by the API.
class identity_record {
public:
  /// A container of the pod has started on the node; the answer says what is wrong with it, or nothing.
  [[nodiscard]] std::string started(std::uint64_t node, const std::string& name, const std::string& uid);
  /// One of them has ended.
  void ended(std::uint64_t node, const std::string& name, const std::string& uid);
  /// The node is dark, and nothing runs there any more.
  void lost(std::uint64_t node);

private:
  struct place {
    std::uint64_t node;
    std::string uid;
    auto operator<=>(const place&) const = default;
  };
  std::map<std::string, std::map<place, int>> running_; ///< containers by name of the pod, "<namespace>/<name>"
};

} // namespace troupe::policies::chaos
