#include "net/systemd/bus.hpp"

namespace troupe::net::systemd {

error_or<bus_ptr> connect_to_bus() {
  if (auto loaded = load_library(); !loaded) return failure(loaded.error());
  sd_bus* bus = nullptr;
  if (const int code = sd_bus_open_system(&bus); code < 0)
    return failure(fmt::format("cannot connect to the system bus: {}; install and start dbus", std::strerror(-code)));
  return bus_ptr(bus);
}

} // namespace troupe::net::systemd
