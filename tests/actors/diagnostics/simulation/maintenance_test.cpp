#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/join/expiry_monitor.hpp"
#include "actors/diagnostics/simulation/world.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/manifests/applier.hpp"
#include "net/certificates/certificate.hpp"
#include "tests/actors/backup/memory_archive.hpp"
#include "tests/support/problems.hpp"
#include <caf/scoped_actor.hpp>
#include <gmock/gmock.h>
#include <spdlog/spdlog.h>

/// The backups, manifests, virtual IP and certificate warnings of API server hosts, in a simulated cluster.
namespace troupe::actors::simulation {
namespace {

using namespace std::chrono_literals;

struct memory_manifests final : manifests::manifest_source {
  [[nodiscard]] bool exists() const override { return !content.empty(); }
  [[nodiscard]] std::string version() const override { return content; }
  [[nodiscard]] std::vector<policies::manifests::manifest_file> read() const override { return {{"a.yaml", content}}; }
  std::string content;
};

/// A LAN that works even when the links between hosts do not.
struct memory_lan {
  struct port final : net::lan::presence {
    port(memory_lan& to, std::uint64_t id) : lan(to), node(id) {}
    ~port() override {
      lan.listeners.erase(node);
      lan.holders.erase(node);
    }
    void hold(std::vector<net::lan::address> addresses, std::vector<net::lan::relay_rule>) override {
      lan.holders.erase(node);
      if (!addresses.empty()) lan.holders.insert(node);
    }
    void announce(std::vector<net::lan::address>) override {}
    void advertise(net::lan::advertisement message) override {
      if (lan.unplugged == node) return;
      for (const auto& [other, heard] : lan.listeners)
        heard(message);
    }
    memory_lan& lan;
    std::uint64_t node;
  };

  std::map<std::uint64_t, net::lan::presence::listener> listeners;
  std::set<std::uint64_t> holders;
  std::uint64_t unplugged = 0;
};

struct host_maintenance_test : testing::Test {
  void SetUp() override {
    spdlog::set_level(spdlog::level::off);
    ASSERT_TRUE(w.pass_until([&] { return w.at(3) && w.at(3)->ready(); }, 60s));
    w.pass(20s); // All three become voters.
  }
  void TearDown() override { spdlog::set_level(spdlog::level::info); }

  /// Returns the objects of a type in the namespace "default", as text.
  std::string list(const std::string& resource) {
    std::optional<std::string> out;
    const auto call = apiserver::list(apiserver::admin(), {"", "v1", resource}, "default");
    w.any_control_plane()->call(call, 5s, [&](const apiserver::reply* reply) {
      std::string text;
      for (const auto& item : reply ? reply->items : std::vector<object_handle>{})
        text += api::json::serialize(item->body());
      out = text;
    });
    w.pass_until([&] { return out.has_value(); }, 10s);
    return out.value_or("");
  }

  memory_lan lan;
  world w{{.seed = 3, .shape = {.control_plane = 3, .workers = 1}}};
};

TEST_F(host_maintenance_test, backups_continue_after_a_host_fails_and_report_the_loss_of_the_quorum) {
  const auto archive = std::make_shared<backup::memory_archive>();
  auto& host = *w.at(3);
  std::ignore = backup::spawn_schedule(*caf::scoped_actor(host.system()).ptr(), host.env(), host.directory(),
                                       {"cluster", host.name(), 5s, 100, {}, archive});
  ASSERT_TRUE(w.pass_until([&] { return archive->names().size() == 1; }, 10s));
  w.crash(1, true);
  ASSERT_TRUE(w.pass_until([&] { return archive->names().size() == 3; }, 40s));
  w.crash(2, true);
  w.pass(30s);
  EXPECT_EQ(archive->names().size(), 3U);
  w.start(2);
  ASSERT_TRUE(w.pass_until([&] { return archive->names().size() == 4; }, 60s));
  w.pass(15s);
  EXPECT_THAT(list("events"), testing::HasSubstr("the store has no quorum"));
}

TEST_F(host_maintenance_test, manifests_are_applied_restored_and_reported) {
  const auto source = std::make_shared<memory_manifests>();
  auto& host = *w.at(2);
  const auto applier = manifests::spawn_manifest_applier(*caf::scoped_actor(host.system()).ptr(), host.env(),
                                                         host.directory(), {host.name(), source});
  w.pass(1s);
  EXPECT_FALSE(host.actor_names().contains("manifest_applier"));
  source->content = "{apiVersion: example.com/v1, kind: Unknown, metadata: {name: u}}\n---\n"
                    "{apiVersion: v1, kind: ConfigMap, metadata: {name: kept}}";
  w.crash(1, true);
  w.pass(45s);
  EXPECT_THAT(list("configmaps"), testing::HasSubstr("kept"));
  EXPECT_THAT(list("events"), testing::HasSubstr("a.yaml: Unknown u: the cluster has no kind Unknown"));

  host.call(apiserver::remove(apiserver::admin(), {"", "v1", "configmaps"}, {"default", "kept"}), 5s, [](auto*) {});
  w.pass(65s);
  EXPECT_THAT(list("configmaps"), testing::HasSubstr("kept"));

  EXPECT_TRUE(lists_problem(host.system(), "ManifestsNotApplied"));
  source->content = "{apiVersion: v1, kind: ConfigMap, metadata: {name: kept}}";
  EXPECT_TRUE(w.pass_until([&] { return !lists_problem(host.system(), "ManifestsNotApplied"); }, 65s));

  const auto warns = [&] { return lists_problem(host.system(), "ManifestObjectNotDeleted"); };
  EXPECT_FALSE(warns());
  source->content = "{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}";
  EXPECT_TRUE(w.pass_until(warns, 5s));
  EXPECT_THAT(list("configmaps"), testing::HasSubstr("kept"));
  host.call(apiserver::remove(apiserver::admin(), {"", "v1", "configmaps"}, {"default", "kept"}), 5s, [](auto*) {});
  EXPECT_TRUE(w.pass_until([&] { return !warns(); }, 65s));
}

TEST_F(host_maintenance_test, the_virtual_ip_moves_within_two_seconds_and_needs_a_quorum) {
  for (const std::uint64_t node : w.masters()) {
    const auto open = [this, node](net::lan::presence::listener heard) {
      lan.listeners[node] = std::move(heard);
      return std::make_unique<memory_lan::port>(lan, node);
    };
    auto& host = *w.at(node);
    std::ignore =
        load_balancer::spawn_vip_speaker(host.system(), host.env(), host.directory(), {"id", host.name(), {}, open});
  }
  w.pass(5s);
  ASSERT_EQ(lan.holders.size(), 1U);
  const auto first = lan.unplugged = *lan.holders.begin();
  w.crash(first, true);
  ASSERT_TRUE(w.pass_until([&] { return !lan.holders.empty(); }, 2s));
  const auto second = lan.holders;
  EXPECT_FALSE(w.pass_until([&] { return lan.holders != second; }, 15s));

  w.crash(1 + 2 + 3 - first - *second.begin(), true);
  EXPECT_TRUE(w.pass_until([&] { return lan.holders.empty(); }, 7s));
}

TEST_F(host_maintenance_test, a_certificate_that_expires_soon_gets_an_event) {
  auto& host = *w.at(4);
  const auto authority =
      net::certificates::make_authority("ca", {host.env()->now(), 24h}, net::certificates::system_random()).value();
  const auto monitor = join::spawn_expiry_monitor(host.system(), host.env(), host.directory(), host.name());
  actors::notify(monitor, changed_atom::value, std::string("ca"), authority.certificate_pem);
  w.pass(1s);
  actors::notify(monitor, tick_atom::value);
  w.pass(2s);
  EXPECT_THAT(list("events"), testing::HasSubstr("pki/ca.crt expires at"));
}

} // namespace
} // namespace troupe::actors::simulation
