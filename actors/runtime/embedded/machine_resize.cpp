#include "actors/runtime/embedded/machine.hpp"

namespace troupe::actors::runtime {

/// The kernel refuses a container more than its pod has: the pod gets room first, and becomes narrower last.
backend::outcome machine::resize(const sandbox_record& s, const policies::oci::resources& before,
                                 const std::vector<container_record>& containers) {
  auto& wanted = s.status.config.limits;
  if (auto done = cgroups_.make(s.cgroup, policies::oci::wider(before, wanted)); !done) return done;
  for (auto& c : containers) {
    if (auto done = cgroups_.make(c.cgroup, c.status.config.limits); !done) return done;
    if (auto done = save(c); !done) return done;
  }
  // A container that is about to start again may still have more; its pod then keeps the room.
  (void)cgroups_.make(s.cgroup, wanted);
  return save(s);
}

} // namespace troupe::actors::runtime
