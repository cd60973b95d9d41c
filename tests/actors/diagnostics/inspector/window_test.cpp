#include "actors/cluster/link/transport.hpp"
#include "actors/diagnostics/inspector/inspector.hpp"
#include "actors/diagnostics/inspector/window.hpp"
#include "actors/framework/directory/directory.hpp"
#include "net/certificates/certificate.hpp"
#include "net/http/client.hpp"
#include "net/http/loop.hpp"
#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

namespace troupe::actors::inspector {
namespace {

namespace json = api::json;
namespace certificates = net::certificates;
using policies::cluster::node_identity;

const certificates::credential& authority() {
  static const auto made =
    *certificates::make_authority("test-ca", {std::chrono::system_clock::now()}, certificates::system_random());
  return made;
}

net::link::credential credential_of(const certificates::certificate_request& wanted,
                                    const certificates::credential& by = authority()) {
  auto made = *certificates::issue(by, wanted, {std::chrono::system_clock::now()}, certificates::system_random());
  return {made.certificate_pem, made.key.private_pem(), authority().certificate_pem};
}
net::link::credential credential_of(const node_identity& who, const certificates::credential& by = authority()) {
  auto subject = policies::cluster::subject_of(who);
  certificates::certificate_request wanted{subject.common_name, subject.organizations, subject.dns_names, {}, true,
                                           true};
  return credential_of(wanted, by);
}
net::link::credential person(const std::string& name, const std::string& group) {
  return credential_of(certificates::certificate_request{name, {group}, {}, {}, false, true});
}

/// A worker whose port for other nodes is open, and who has no link to anybody.
struct lonely_worker : testing::Test {
  lonely_worker() {
    net::link::endpoint_config e;
    e.address = "127.0.0.1";
    e.own = credential_of(self);
    outside = *link::transport::open(e, [to = view](const net::link::connection_ptr& c) { to->receive(c); });
  }
  ~lonely_worker() override {
    caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(dir, caf::exit_reason::user_shutdown);
    one = nullptr;
    dir = nullptr;
    outside->stop();
    view->stop();
    sys.await_all_actors_done();
    io->stop();
  }
  void inspect() {
    inspector_config c{self.id, self.name, false};
    c.direct = view;
    one = sys.spawn(inspector, dir, c);
  }
  struct answer { int code = 0; json::object body; };
  std::shared_ptr<net::http::client> client_of(const net::link::credential& as) {
    net::http::client_config c;
    c.host = "127.0.0.1";
    c.port = outside->port();
    c.tls = *net::tls::context::client({as.ca_pem, as.certificate_pem, as.key_pem, true, {"http/1.1"}, true});
    return net::http::client::make(io, c);
  }
  answer ask(const net::link::credential& as, const std::string& target, const std::string& method = "GET") {
    auto client = client_of(as);
    auto got = client->call({.method = method, .target = "/troupe/v1/inspect/" + target});
    client->close();
    if (!got) return {0, {{"message", got.error().message}}};
    auto body = json::parse(got->body);
    return {got->status, body.is_object() ? body.as_object() : json::object{}};
  }

  node_identity self{7, "host7", false};
  caf::actor_system_config cfg;
  caf::actor_system sys{cfg};
  directory::directory_actor dir = sys.spawn(directory::directory);
  std::shared_ptr<window> view = std::make_shared<window>(self);
  std::shared_ptr<link::transport> outside;
  std::shared_ptr<net::http::loop> io = net::http::loop::start("test");
  inspector_actor one;
};

TEST_F(lonely_worker, tells_an_administrator_and_itself_what_its_actors_do) {
  inspect();
  for (auto& as : {person("admin", "system:masters"), credential_of(self)}) {
    auto told = ask(as, "actors?all=true");
    ASSERT_EQ(told.code, 200) << json::serialize(told.body);
    auto nodes = policies::inspection::read_nodes(told.body);
    ASSERT_EQ(nodes.size(), 1U);
    EXPECT_EQ(nodes[0].name, "host7");
    using policies::inspection::actor_sample;
    EXPECT_THAT(nodes[0].actors, testing::Contains(testing::Field(&actor_sample::name, "inspector")));
  }
  auto done = ask(credential_of(self), "log-level?level=nonsense", "POST");
  EXPECT_THAT(json::serialize(done.body), testing::HasSubstr("is not a log level"));
}

TEST_F(lonely_worker, tells_nobody_else_anything) {
  inspect();
  for (auto& as : {person("jane", "developers"), credential_of(node_identity{8, "host8", false}),
                   credential_of(node_identity{1, "host1", true})}) {
    auto told = ask(as, "actors");
    EXPECT_EQ(told.code, 403);
    EXPECT_THAT(api::string_at(told.body, {"message"}), testing::HasSubstr("cannot ask node \"host7\" directly"));
  }
  static const auto foreign =
    *certificates::make_authority("other", {std::chrono::system_clock::now()}, certificates::system_random());
  EXPECT_EQ(ask(credential_of(self, foreign), "actors").code, 0) << "not of this cluster";
  auto about_others = ask(credential_of(self), "actors?node=host8");
  EXPECT_EQ(about_others.code, 403);
  EXPECT_THAT(api::string_at(about_others.body, {"message"}), testing::HasSubstr("valid for that node only"));
  EXPECT_EQ(ask(person("admin", "system:masters"), "actors?node=host8").code, 400) << "it may ask, but there is none";
}

TEST_F(lonely_worker, who_is_refused_takes_nobodys_place) {
  inspect();
  std::vector<std::shared_ptr<net::http::client>> idle;
  for (int i = 0; i < 40; ++i) {
    idle.push_back(client_of(credential_of(node_identity{8, "host8", false})));
    (void)idle.back()->call({.method = "GET", .target = "/troupe/v1/inspect/actors"});
  }
  EXPECT_EQ(ask(credential_of(self), "actors").code, 200);
  for (auto& each : idle) each->close();
}

TEST_F(lonely_worker, says_so_while_its_inspector_is_not_there) {
  auto told = ask(credential_of(self), "actors");
  EXPECT_EQ(told.code, 503);
  inspect();
  EXPECT_EQ(ask(credential_of(self), "actors").code, 200);
}

} // namespace
} // namespace troupe::actors::inspector
