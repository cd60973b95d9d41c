#pragma once
#include "net/process/shared_library.hpp"
#include <systemd/sd-bus.h>

// clang-format off
#define TROUPE_SYSTEMD_FUNCTIONS(F) \
  F(sd_bus_call) F(sd_bus_call_method) F(sd_bus_error_free) F(sd_bus_error_has_name) F(sd_bus_flush_close_unref) \
  F(sd_bus_get_events) F(sd_bus_get_fd) F(sd_bus_get_property_trivial) F(sd_bus_match_signal) \
  F(sd_bus_message_append) F(sd_bus_message_close_container) F(sd_bus_message_new_method_call) \
  F(sd_bus_message_open_container) F(sd_bus_message_read) F(sd_bus_message_unref) F(sd_bus_open_system) \
  F(sd_bus_process)
// clang-format on

namespace troupe::net::systemd {

TROUPE_SYSTEMD_FUNCTIONS(TROUPE_DECLARE_IMPORT)

/// This must succeed before any of the functions above is called. It is thread-safe, and cheap after the first time.
[[nodiscard]] error_or<> load_library();

} // namespace troupe::net::systemd
