#include "net/systemd/bus.hpp"
#include "net/systemd/slice.hpp"
#include "tests/support/private_bus.hpp"
#include <mutex>
#include <thread>

namespace troupe::net::systemd {
namespace {

using properties = std::map<std::string, std::uint64_t>;
using unit_table = std::map<std::string, properties>;

/// Serves systemd's methods for transient units. tests/vm checks the same calls against systemd.
class systemd_slices : public ::testing::Test {
protected:
  void SetUp() override {
    ASSERT_TRUE(load_library());
    sd_bus* bus = nullptr;
    ASSERT_GE(sd_bus_open_system(&bus), 0);
    connection_.reset(bus);
    ASSERT_GE(sd_bus_add_object(bus, nullptr, manager_path, on_call, this), 0);
    ASSERT_GE(sd_bus_request_name(bus, manager_service, 0), 0);
    server_ = std::jthread([bus](const std::stop_token& stop) {
      while (!stop.stop_requested())
        if (sd_bus_process(bus, nullptr) <= 0) sd_bus_wait(bus, 5000);
    });
  }

  unit_table units() {
    const std::lock_guard lock(mutex_);
    return units_;
  }

private:
  static int on_call(sd_bus_message* call, void* self, sd_bus_error* error) {
    return static_cast<systemd_slices*>(self)->answer(call, error);
  }

  static void read_properties(sd_bus_message* call, properties& out) {
    sd_bus_message_enter_container(call, 'a', "(sv)");
    const char* name = nullptr;
    for (std::uint64_t value = 0; sd_bus_message_read(call, "(sv)", &name, "t", &value) > 0;)
      out[name] = value;
  }

  int answer(sd_bus_message* call, sd_bus_error* error) {
    const std::lock_guard lock(mutex_);
    const std::string_view method = sd_bus_message_get_member(call), signature = sd_bus_message_get_signature(call, 1);
    const char* unit = nullptr;
    sd_bus_message_read(call, "s", &unit);
    sd_bus_message_skip(call, nullptr);
    if (!std::string_view(unit).ends_with(".slice"))
      return sd_bus_error_set(error, SD_BUS_ERROR_INVALID_ARGS, "Invalid unit name or type.");
    if (method == "SetUnitProperties" && signature == "sba(sv)") {
      read_properties(call, units_.at(unit));
      return sd_bus_reply_method_return(call, "");
    }
    if (method == "StartTransientUnit" && signature == "ssa(sv)a(sa(sv))") {
      if (units_.contains(unit)) return sd_bus_error_set(error, "org.freedesktop.systemd1.UnitExists", "Exists.");
      read_properties(call, units_[unit]);
    } else if (method == "StopUnit" && signature == "ss") {
      if (units_.erase(unit) == 0) return sd_bus_error_set(error, "org.freedesktop.systemd1.NoSuchUnit", "Not loaded.");
    } else {
      return 0;
    }
    return sd_bus_reply_method_return(call, "o", "/org/freedesktop/systemd1/job/1");
  }

  private_bus bus_{::testing::TempDir() + "systemd-" + std::to_string(getpid())};
  bus_ptr connection_;
  std::mutex mutex_;
  unit_table units_;
  std::jthread server_;
};

TEST_F(systemd_slices, a_second_start_updates_the_properties) {
  ASSERT_TRUE(start_slice("a.slice", {{"MemoryMax", 64}, {"TasksMax", 5}}));
  ASSERT_TRUE(start_slice("a.slice", {{"MemoryMax", 96}}));
  EXPECT_EQ(units(), (unit_table{{"a.slice", {{"MemoryMax", 96}, {"TasksMax", 5}}}}));
}

TEST_F(systemd_slices, a_stop_can_be_repeated) {
  ASSERT_TRUE(start_slice("a.slice", {}));
  EXPECT_TRUE(stop_slice("a.slice"));
  EXPECT_TRUE(units().empty());
  EXPECT_TRUE(stop_slice("a.slice"));
}

TEST_F(systemd_slices, errors_name_the_unit_and_the_cause) {
  EXPECT_EQ(start_slice("a", {}), troupe::failure("start a: Invalid unit name or type."));
  setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path=/nonexistent/bus", 1);
  EXPECT_EQ(stop_slice("a.slice"), troupe::failure("stop a.slice: cannot connect to the system bus: No such "
                                                   "file or directory; install and start dbus"));
}

} // namespace
} // namespace troupe::net::systemd
