#include "net/cni/bridge.hpp"
#include "net/netlink/namespace.hpp"
#include "net/process/process.hpp"
#include <future>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <random>
#include <sched.h>
#include <set>
#include <sys/mount.h>
#include <unistd.h>

namespace troupe::net::cni {
namespace {

struct bridge_test : testing::Test {
  void SetUp() override {
    if (::geteuid() != 0 || find_plugin(usual_places, "bridge").empty()) GTEST_SKIP() << "needs root and CNI plugins";
  }

  /// Runs `body` with its own network and an empty /run.
  static void on_new_host(const std::function<void()>& body) {
    std::async(std::launch::async, [&] {
      ASSERT_EQ(::unshare(CLONE_NEWNS | CLONE_NEWNET), 0);
      ASSERT_EQ(::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr), 0);
      ASSERT_EQ(::mount("tmpfs", "/run", "tmpfs", 0, nullptr), 0);
      body();
    }).get();
  }

  static attachment new_pod(const std::string& id) {
    EXPECT_TRUE(netlink::make_namespaces({.net = "/run/" + id}));
    return {.id = id, .netns = "/run/" + id};
  }

  static std::string shell(const std::string& script) {
    const auto done = process::run({.argv = {"sh", "-c", script}});
    EXPECT_EQ(done.err, "") << script;
    return done.out;
  }

  static std::string leases_and_veths() {
    return shell("grep -r eth0 /run/ipam | wc -l; ip -o link show type veth | wc -l");
  }

  static plugins with_portmap(const std::string& script) {
    shell("printf '%s\\n' '#!/bin/sh' 'echo $CNI_COMMAND $(ip -o link show type veth | wc -l) >>/run/calls' '" +
          script + "' >/run/portmap; chmod +x /run/portmap");
    return plugins("/run");
  }

  /// Returns the addresses and routes of the result, or nothing after a failure.
  std::string attach(const attachment& pod, bool by_plugin) const {
    const auto document = by_plugin ? api::parse_or_empty(real.call("ADD", pod, bridge_config(network)).value_or(""))
                                    : real.add(network, {}, pod).value_or(result{}).document;
    if (document.empty()) return {};
    return api::json::serialize(document.at("ips")) + api::json::serialize(document.at("routes"));
  }

  bool detach(const attachment& pod, bool by_plugin) const {
    return by_plugin ? real.call("DEL", pod, bridge_config(network)).has_value()
                     : real.remove(network, {}, pod, {}).has_value();
  }

  bridge_network network{"n", "br", "10.0.0.0/29,fd00::/125", "/run/ipam", 1400}; ///< Has room for five pods.
  plugins real{usual_places};
  std::vector<port> ports{{"tcp", 80, 80, ""}};
};

TEST_F(bridge_test, configures_the_kernel_as_the_plugin_does) {
  std::vector<std::string> states;
  for (const bool by_plugin : {true, false})
    on_new_host([&] {
      EXPECT_NE(attach(new_pod("a"), by_plugin), "");
      states.push_back(shell(R"(cd /proc/sys/net
        for on in env 'nsenter --net=/run/a'; do
          $on ip -o address show scope global | grep -o 'inet.* scope'
          $on ip -d link show type veth | grep -oE 'mtu [0-9]+|master br|hairpin \w+|LOWER_UP'
          { $on ip route; $on ip -6 route; } | grep -v fe80 | sed 's/linkdown //'
        done
        cat ipv4/ip_forward ipv6/conf/all/forwarding ipv6/conf/br/accept_ra ipv6/conf/veth*/accept_ra
        grep -r . /run/ipam | sort)"));
    });
  EXPECT_EQ(states.at(0), states.at(1));
  EXPECT_THAT(states.at(1), testing::HasSubstr("hairpin on"));
}

TEST_F(bridge_test, any_mix_with_the_plugin_assigns_the_same_addresses_as_the_plugin_alone) {
  std::vector<std::vector<std::string>> results;
  for (const bool mixed : {false, true})
    on_new_host([&] {
      std::mt19937 random(1);
      const auto by_plugin = [&] { return random() % 3 == 0 || !mixed; };
      auto& seen = results.emplace_back();
      std::vector<attachment> pods;
      for (int step = 0; step < 12; ++step) {
        pods.push_back(new_pod(std::to_string(step)));
        seen.push_back(attach(pods.back(), by_plugin()));
        EXPECT_NE(seen.back(), "");
        if (pods.size() < 4) continue;
        std::swap(pods[random() % pods.size()], pods.back());
        EXPECT_TRUE(detach(pods.back(), by_plugin()));
        pods.pop_back();
      }
      EXPECT_EQ(leases_and_veths(), "6\n3\n");
    });
  EXPECT_EQ(results.at(0), results.at(1));
}

TEST_F(bridge_test, concurrent_pods_get_distinct_addresses_until_none_is_left) {
  on_new_host([&] {
    std::vector<std::future<std::string>> attached(5);
    for (std::size_t i = 0; i < attached.size(); ++i)
      attached[i] = std::async(std::launch::async, [this, i] { return attach(new_pod(std::to_string(i)), false); });
    std::set<std::string> distinct;
    for (auto& each : attached)
      distinct.insert(each.get());
    EXPECT_EQ(distinct.size(), 5U);
    const auto rejected = real.add(network, {}, new_pod("late"));
    ASSERT_FALSE(rejected);
    EXPECT_THAT(rejected.error().message(),
                testing::HasSubstr("no IP addresses available in range set: 10.0.0.2-10.0.0.6"));
    EXPECT_EQ(leases_and_veths(), "10\n5\n");
  });
}

TEST_F(bridge_test, neighbors_learn_the_new_owner_of_an_address) {
  on_new_host([&] {
    ASSERT_NE(attach(new_pod("a"), false), "");
    shell("for ip in 10.0.0.3 fd00::3; do ip neigh add $ip lladdr 02:00:00:00:00:01 dev br nud reachable; done");
    ASSERT_NE(attach(new_pod("b"), false), "");
    EXPECT_EQ(shell("while ip neigh | grep -q 02:00:00:00:00:01; do sleep 0.01; done; echo updated"), "updated\n");
  });
}

TEST_F(bridge_test, recovers_from_a_deleted_bridge_and_a_damaged_cursor) {
  on_new_host([&] {
    ASSERT_NE(attach(new_pod("a"), false), "");
    shell("ip link del dev br; cd /run/ipam/n; printf 10.9.9.9 >last_reserved_ip.0; printf fd >last_reserved_ip.1");
    EXPECT_EQ(real.add(network, {}, new_pod("b")).value().ips, (std::vector<std::string>{"10.0.0.3", "fd00::3"}));
  });
}

TEST_F(bridge_test, ports_are_mapped_after_the_attachment_and_unmapped_before_its_removal) {
  on_new_host([&] {
    const auto fake = with_portmap("grep -q 10.0.0.2/29");
    const auto pod = new_pod("a");
    EXPECT_TRUE(fake.remove(network, ports, pod, fake.add(network, ports, pod).value().document));
    EXPECT_EQ(shell("cat /run/calls"), "ADD 1\nDEL 1\n");
    EXPECT_EQ(leases_and_veths(), "0\n0\n");
    EXPECT_TRUE(detach_from_bridge(network, pod));
    EXPECT_TRUE(detach_from_bridge(network, {.id = "a"}));
  });
}

TEST_F(bridge_test, a_failure_leaves_no_address_or_interface) {
  on_new_host([&] {
    const auto failed = with_portmap("echo broken >&2; exit 1").add(network, ports, new_pod("a"));
    ASSERT_FALSE(failed);
    EXPECT_EQ(failed.error().message(), "plugin type=\"portmap\" failed: broken");
    EXPECT_EQ(shell("cat /run/calls"), "ADD 1\nDEL 1\n");
    EXPECT_FALSE(plugins("/missing").add(network, ports, new_pod("b")));
    network.mtu = 1000; // IPv6 needs 1280.
    EXPECT_FALSE(real.add(network, {}, new_pod("c")));
    EXPECT_EQ(leases_and_veths(), "0\n0\n");
  });
}

} // namespace
} // namespace troupe::net::cni
