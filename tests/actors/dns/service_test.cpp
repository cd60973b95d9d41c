#include "actors/dns/service.hpp"
#include "net/dns/handover.hpp"
#include <boost/asio/ip/udp.hpp>
#include <future>
#include <gtest/gtest.h>

namespace troupe::actors::dns {
namespace {

namespace asio = boost::asio;
namespace wire = net::dns;
constexpr std::uint32_t loopback = 0x7f000001;

wire::message ask(std::uint16_t port, const std::string& name, bool recursion = true,
                  const std::function<void()>& after_send = [] {}) {
  asio::io_context mine;
  asio::ip::udp::socket client(mine, asio::ip::udp::v4());
  client.connect({asio::ip::address_v4(loopback), port});
  wire::message m;
  m.recursion_desired = recursion;
  m.questions = {{name, wire::type::a, 1}};
  client.send(asio::buffer(wire::encode(m)));
  after_send();
  std::vector<std::uint8_t> in(4096);
  in.resize(client.receive(asio::buffer(in)));
  return wire::decode(in).value_or(wire::message{});
}

std::shared_ptr<const policies::services::dns_index> index_with(const char* spec) {
  api::object_table services, none;
  services.put(api::object::parse(
      std::string(R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"web","namespace":"shop"},"spec":)") +
      spec + "}"));
  return policies::services::make_dns_index("cluster.local", services, none, none);
}

std::unique_ptr<service> start(service_config c) {
  c.address = loopback;
  c.port = 0;
  c.own_address = false;
  auto made = service::start(c, 1);
  EXPECT_TRUE(made) << made.error();
  return std::move(*made);
}

TEST(service_test, answers_from_the_last_index) {
  auto s = start({});
  // A query that arrives before the records waits for them.
  auto m = ask(s->port(), "web.shop.svc.cluster.local", true,
               [&] { s->publish(index_with(R"({"clusterIP":"10.96.0.9"})")); });
  ASSERT_EQ(m.answers.size(), 1u);
  EXPECT_EQ(m.answers[0].data, wire::a_data(0x0a600009));
}

TEST(service_test, a_stub_domain_has_its_own_server_and_custom_hosts_come_first) {
  auto stub = start({}), s = start({});
  auto known = std::make_shared<policies::services::dns_index>();
  auto own = std::make_shared<policies::services::dns_index>();
  const auto parse = [](const api::json::object& data) {
    return policies::services::parse_custom_dns(data, "cluster.local", "").value();
  };
  known->custom = parse({{"hosts", "10.0.0.1 a.corp b.corp c.other"}});
  own->custom = parse(
      {{"hosts", "10.0.0.2 b.corp"}, {"stubDomains", "corp: ['127.0.0.1:" + std::to_string(stub->port()) + "']"}});
  own->coredns = policies::services::parse_corefile({{"a.override", "rewrite name alias.test a.corp"}});
  stub->publish(known);
  s->publish(own);
  EXPECT_EQ(ask(s->port(), "alias.test").answers.at(0).name, "alias.test");
  EXPECT_EQ(ask(s->port(), "a.corp").answers.at(0).data, wire::a_data(0x0a000001));
  EXPECT_EQ(ask(s->port(), "b.corp").answers.at(0).data, wire::a_data(0x0a000002));
  EXPECT_EQ(ask(s->port(), "c.other").code, wire::rcode::server_failure);
}

TEST(service_test, other_names_and_external_names_come_from_upstream) {
  // The upstream is a second cluster, whose domain is not ours.
  auto upstream = start({});
  api::object_table services, none;
  services.put(api::object::parse(
      R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"web","namespace":"shop"},
        "spec":{"clusterIP":"10.97.0.9"}})"));
  upstream->publish(policies::services::make_dns_index("other.test", services, none, none));
  auto s = start({.upstreams = {boost::asio::ip::address_v4(loopback)}, .upstream_port = upstream->port()});
  s->publish(index_with(R"({"type":"ExternalName","externalName":"web.shop.svc.other.test"})"));
  EXPECT_EQ(ask(s->port(), "web.shop.svc.other.test").answers.size(), 1u);
  EXPECT_EQ(ask(s->port(), "x.shop.svc.other.test").code, wire::rcode::name_error);
  EXPECT_EQ(ask(s->port(), "web.shop.svc.other.test", false).code, wire::rcode::refused)
      << "recursion is not asked for";
  auto m = ask(s->port(), "web.shop.svc.cluster.local");
  ASSERT_EQ(m.answers.size(), 2u);
  EXPECT_EQ(m.answers[0].kind, wire::type::cname);
  EXPECT_EQ(m.answers[1].data, wire::a_data(0x0a610009));
}

TEST(service_test, other_upstreams_are_asked_once_the_host_has_them) {
  auto upstream = start({});
  upstream->publish(index_with(R"({"clusterIP":"10.97.0.9"})"));
  std::atomic<bool> connected{false};
  auto look = [&] { return wire::upstream_list(connected ? 1 : 0, boost::asio::ip::address_v4(loopback)); };
  auto s = start({.look = look,
                  .look_every = std::chrono::milliseconds(5),
                  .upstream_port = upstream->port()});
  api::object_table none;
  s->publish(policies::services::make_dns_index("mine.test", none, none, none));
  EXPECT_EQ(ask(s->port(), "web.shop.svc.cluster.local").code, wire::rcode::server_failure) << "there is nobody to ask";
  connected = true;
  wire::message m;
  for (int tries = 0; tries < 1000 && m.answers.empty(); ++tries) m = ask(s->port(), "web.shop.svc.cluster.local");
  EXPECT_EQ(m.answers.size(), 1u);
}

TEST(service_test, upstreams_are_those_of_resolv_conf_but_never_itself) {
  using boost::asio::ip::make_address;
  EXPECT_EQ(
      upstreams_of(
          "# x\nnameserver 10.0.0.1\nsearch a b\nnameserver 10.96.0.10\nnameserver fd00::1\n nameserver\t10.0.0.2\n",
          0x0a60000a),
      (wire::upstream_list{make_address("10.0.0.1"), make_address("fd00::1"), make_address("10.0.0.2")}));
}

TEST(service_test, reports_an_external_name_only_if_the_upstream_fails) {
  std::atomic<int> failures{0};
  auto upstream = start({});
  upstream->publish(index_with("{}")); // It has no upstream itself, so other domains get SERVFAIL.
  auto s = start({.upstreams = {boost::asio::ip::address_v4(loopback)},
                  .upstream_port = upstream->port(),
                  .on_lookup_failure = [&](const std::string&) { ++failures; }});
  s->publish(index_with(R"({"type":"ExternalName","externalName":"a.other.test"})"));
  EXPECT_EQ(ask(s->port(), "web.shop.svc.cluster.local").answers.size(), 1u);
  EXPECT_EQ(failures, 1);
  const api::object_table none;
  upstream->publish(policies::services::make_dns_index("other.test", none, none, none));
  s->publish(index_with(R"({"type":"ExternalName","externalName":"b.shop.svc.other.test"})"));
  for (const bool recursion : {true, false})
    EXPECT_EQ(ask(s->port(), "web.shop.svc.cluster.local", recursion).answers.size(), 1u);
  EXPECT_EQ(failures, 1);
}

TEST(service_test, the_next_server_answers_queries_that_arrive_during_a_handover) {
  const auto path = testing::TempDir() + "dns-handover-" + std::to_string(::getpid());
  const auto records = index_with(R"({"clusterIP":"10.96.0.9"})");
  auto previous = start({});
  previous->publish(records);
  const auto port = previous->port();
  EXPECT_TRUE(wire::request_sockets(path).value().pairs.empty());
  const auto listener = wire::listen_for_handover(path).value();
  const auto standby = std::async(std::launch::async, [&] {
    const auto client = wire::serve_handover(listener.number(), path, previous->sockets(), std::chrono::seconds(30));
    previous->drain();
    previous.reset();
  });
  const auto next = start({.shared = wire::request_sockets(path).value().pairs});
  ASSERT_TRUE(next->shares_sockets());
  EXPECT_EQ(ask(port, "web.shop.svc.cluster.local").answers.size(), 1u);
  ASSERT_TRUE(wire::end_handover(path, true));
  EXPECT_EQ(ask(port, "web.shop.svc.cluster.local", true, [&] { next->publish(records); }).answers.size(), 1u);
}

TEST(service_test, draining_finishes_a_forwarded_query) {
  auto upstream = start({});
  auto s = start({.upstreams = {boost::asio::ip::address_v4(loopback)}, .upstream_port = upstream->port()});
  const api::object_table none;
  s->publish(policies::services::make_dns_index("mine.test", none, none, none));
  std::future<void> drained;
  const auto response = ask(s->port(), "web.shop.svc.cluster.local", true, [&] {
    ask(s->port(), "a.b.svc.mine.test"); // Its response proves that the server has read the first query.
    drained = std::async(std::launch::async, [&] { s->drain(); });
    EXPECT_EQ(drained.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
    upstream->publish(index_with(R"({"clusterIP":"10.97.0.9"})"));
  });
  EXPECT_EQ(response.answers.size(), 1u);
}

} // namespace
} // namespace troupe::actors::dns
