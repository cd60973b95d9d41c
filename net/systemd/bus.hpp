#pragma once
#include "net/systemd/library.hpp"
#include <cstring>
#include <memory>
#include <string>

/// Owners for the objects of sd-bus.
namespace troupe::net::systemd {

class reply_error {
public:
  reply_error() = default;
  ~reply_error() { sd_bus_error_free(&error_); }
  reply_error(const reply_error&) = delete;
  reply_error& operator=(const reply_error&) = delete;
  sd_bus_error* get() { return &error_; }
  [[nodiscard]] bool is(const char* name) const { return sd_bus_error_has_name(&error_, name) != 0; }
  [[nodiscard]] std::string text(int code) const {
    return error_.message ? std::string(error_.message) : std::string(std::strerror(-code));
  }

private:
  sd_bus_error error_{};
};

struct unref {
  void operator()(sd_bus* b) const { sd_bus_flush_close_unref(b); }
  void operator()(sd_bus_message* m) const { sd_bus_message_unref(m); }
};
using bus_ptr = std::unique_ptr<sd_bus, unref>;
using message_ptr = std::unique_ptr<sd_bus_message, unref>;

/// Loads the library, and connects to the system bus.
[[nodiscard]] error_or<bus_ptr> connect_to_bus();

inline constexpr auto* manager_service = "org.freedesktop.systemd1";
inline constexpr auto* manager_path = "/org/freedesktop/systemd1";
inline constexpr auto* manager_interface = "org.freedesktop.systemd1.Manager";

} // namespace troupe::net::systemd
