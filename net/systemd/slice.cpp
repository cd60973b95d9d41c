#include "net/systemd/slice.hpp"
#include "net/systemd/bus.hpp"
#include <chrono>
#include <fmt/format.h>
#include <thread>

namespace troupe::net::systemd {

namespace {

using property_map = std::map<std::string, std::uint64_t>;

constexpr std::chrono::seconds job_timeout{30};

/// systemd deletes the object of a job when the job has ended.
error_or<> await_job(sd_bus* bus, sd_bus_message* reply) {
  const char* job = nullptr;
  if (sd_bus_message_read(reply, "o", &job) < 0) return failure("systemd returned no job");
  const auto deadline = std::chrono::steady_clock::now() + job_timeout;
  for (std::uint32_t id = 0; sd_bus_get_property_trivial(bus, manager_service, job, "org.freedesktop.systemd1.Job",
                                                         "Id", nullptr, 'u', &id) >= 0;) {
    if (std::chrono::steady_clock::now() > deadline)
      return failure("systemd did not finish in time; see 'systemctl list-jobs'");
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return {};
}

message_ptr new_request(sd_bus* bus, const char* method) {
  sd_bus_message* request = nullptr;
  sd_bus_message_new_method_call(bus, &request, manager_service, manager_path, manager_interface, method);
  return message_ptr(request);
}

/// An error here leaves the message incomplete, so that `sd_bus_call` fails.
void append_properties(sd_bus_message* request, const property_map& properties) {
  sd_bus_message_open_container(request, 'a', "(sv)");
  for (const auto& [name, value] : properties)
    sd_bus_message_append(request, "(sv)", name.c_str(), "t", value);
  sd_bus_message_close_container(request);
}

error_or<> update_slice(sd_bus* bus, const std::string& unit, const property_map& properties) {
  const auto request = new_request(bus, "SetUnitProperties");
  constexpr int until_reboot = 1;
  sd_bus_message_append(request.get(), "sb", unit.c_str(), until_reboot);
  append_properties(request.get(), properties);
  reply_error error;
  const int code = sd_bus_call(bus, request.get(), 0, error.get(), nullptr);
  return code < 0 ? tl::unexpected(error.text(code)) : error_or<>();
}

} // namespace

error_or<> start_slice(const std::string& unit, const property_map& properties) {
  return connect_to_bus()
      .and_then([&](const bus_ptr& bus) -> error_or<> {
        const auto request = new_request(bus.get(), "StartTransientUnit");
        sd_bus_message_append(request.get(), "ss", unit.c_str(), "replace");
        append_properties(request.get(), properties);
        sd_bus_message_append(request.get(), "a(sa(sv))", 0);
        reply_error error;
        sd_bus_message* reply = nullptr;
        const int code = sd_bus_call(bus.get(), request.get(), 0, error.get(), &reply);
        if (error.is("org.freedesktop.systemd1.UnitExists")) return update_slice(bus.get(), unit, properties);
        return code < 0 ? tl::unexpected(error.text(code)) : await_job(bus.get(), message_ptr(reply).get());
      })
      .map_error([&](const error& cause) { return error(fmt::format("start {}", unit), cause); });
}

error_or<> stop_slice(const std::string& unit) {
  return connect_to_bus()
      .and_then([&](const bus_ptr& bus) -> error_or<> {
        reply_error error;
        sd_bus_message* reply = nullptr;
        const int code = sd_bus_call_method(bus.get(), manager_service, manager_path, manager_interface, "StopUnit",
                                            error.get(), &reply, "ss", unit.c_str(), "replace");
        if (error.is("org.freedesktop.systemd1.NoSuchUnit")) return {};
        return code < 0 ? tl::unexpected(error.text(code)) : await_job(bus.get(), message_ptr(reply).get());
      })
      .map_error([&](const error& cause) { return error(fmt::format("stop {}", unit), cause); });
}

} // namespace troupe::net::systemd
