#include "net/systemd/library.hpp"
#include <stdexcept>

namespace troupe::net::systemd {

error_or<> load_library() try {
  static const shared_library library("libsystemd.so.0", {TROUPE_SYSTEMD_FUNCTIONS(TROUPE_BIND_IMPORT)});
  return {};
} catch (const std::runtime_error& thrown) {
  return troupe::failure(thrown.what());
}

} // namespace troupe::net::systemd
