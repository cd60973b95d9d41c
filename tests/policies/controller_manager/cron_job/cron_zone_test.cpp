#include "policies/controller_manager/cron_job/cron_zone.hpp"
#include <gtest/gtest.h>
#include <string>

namespace troupe::policies::controllers {

namespace {

using namespace std::chrono;

void put_number(std::string& to, std::int64_t value, int bytes) {
  for (int i = bytes - 1; i >= 0; --i) to.push_back(static_cast<char>(value >> (8 * i) & 0xff));
}

void put_header(std::string& to, int times, int types) {
  to += "TZif2" + std::string(15, '\0');
  for (int count : {0, 0, 0, times, types, 4}) put_number(to, count, 4);
}

/// Half an hour until 1970-01-02, then an hour, and from 1970-01-03 on what the footer says.
std::string zone_file(std::string_view footer) {
  std::string out;
  put_header(out, 0, 1);
  out += std::string(6 + 4, '\0');
  put_header(out, 2, 3);
  for (int day : {1, 2}) put_number(out, day * 86400, 8);
  out += std::string("\1\2", 2);
  for (int offset : {1800, 3600, -7200}) {
    put_number(out, offset, 4);
    out += std::string(2, '\0');
  }
  out += std::string("ABC\0", 4);
  return out + "\n" + std::string(footer) + "\n";
}

TEST(cron_zone, follows_its_changes_and_then_its_rule) {
  auto at = [](std::string_view footer, hours t) {
    return duration_cast<minutes>(cron_zone::parse(zone_file(footer))->offset_at(sys_seconds(t))).count();
  };
  EXPECT_EQ(at("", hours(-9)), 30);
  EXPECT_EQ(at("", hours(23)), 30);
  EXPECT_EQ(at("", hours(24)), 60);
  EXPECT_EQ(at("", hours(48)), -120);
  EXPECT_EQ(at("XYZ-3", hours(47)), 60);
  EXPECT_EQ(at("XYZ-3", hours(48)), 180);
  EXPECT_EQ(cron_zone().offset_at(sys_seconds(hours(5))), seconds(0));
}

TEST(cron_zone, refuses_what_is_no_zone) {
  EXPECT_FALSE(cron_zone::parse(""));
  EXPECT_FALSE(cron_zone::parse("some text that is long enough to have a header of a zone"));
  auto whole = zone_file("XYZ-3");
  for (std::size_t size = 0; size < whole.size() - 7; ++size)
    EXPECT_FALSE(cron_zone::parse(whole.substr(0, size))) << size;
}

} // namespace

} // namespace troupe::policies::controllers
