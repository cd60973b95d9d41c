#include "net/haproxy/daemon.hpp"
#include <gtest/gtest.h>

namespace troupe::net::haproxy {
namespace {

TEST(servers, new_ones_are_in_use_before_old_ones_go) {
  routing_table table;
  table.backends["web"].endpoints = {{1, 80}, {2, 80}, {3, 80}};
  auto b = backend_name("web");
  auto line = [&](const std::string& server, const std::string& admin) {
    return "3 " + b + " 1 " + server + " 0.0.0.1 2 " + admin + " 1 1\n";
  };
  auto commands = commands_for_servers(table, "1\n# be_id be_name\n" + line("s00000001_80", "0") +
                                                  line("s00000002_80", "1") + line("old", "0") + line("older", "1"));
  using texts = std::vector<std::string>;
  EXPECT_EQ(commands.value().needed,
            (texts{"enable server " + b + "/s00000002_80", "add server " + b + "/s00000003_80 0.0.0.3:80",
                   "enable server " + b + "/s00000003_80", "disable server " + b + "/old"}));
  EXPECT_EQ(commands.value().clean_up, (texts{"del server " + b + "/old", "del server " + b + "/older"}));
  EXPECT_FALSE(commands_for_servers(table, "Unknown command\n"));
}

} // namespace
} // namespace troupe::net::haproxy
