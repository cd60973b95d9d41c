#pragma once
#include "policies/api/time.hpp"
#include <map>
#include <string>

namespace troupe::policies::controllers {

/// How fast failed pods are replaced where they fail again and again, as when a kubelet refuses them: the first at
/// once, then after 1 s, 2 s, 4 s, … 15 min. A place without failures for half an hour begins anew.
class daemon_backoff {
public:
  /// Zero if a failed pod of this place may be replaced now.
  [[nodiscard]] api::duration left(const std::string& place, api::time_point now) const;
  /// It is replaced now.
  void note(const std::string& place, api::time_point now);

private:
  struct entry {
    api::duration delay;
    api::time_point last;
  };
  std::map<std::string, entry> entries_;
};

} // namespace troupe::policies::controllers
