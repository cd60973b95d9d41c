#include "actors/kubelet/probes/http_fetch.hpp"
#include "net/rpc/server.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::kubelet {
namespace {

namespace rpc = net::rpc;

/// A health service that knows "web" (serving), "old" (not serving), and no other.
class health_service final : public rpc::service {
public:
  std::optional<int> find(std::string_view path) const override {
    return path == "/grpc.health.v1.Health/Check" && speaks ? std::optional(1) : std::nullopt;
  }
  std::variant<answerer, rpc::status> open(int, std::shared_ptr<rpc::call> c) override {
    return answerer{std::make_shared<one>(std::move(c)), true};
  }
  bool speaks = true;

private:
  struct one final : rpc::callee {
    explicit one(std::shared_ptr<rpc::call> c) : call(std::move(c)) {}
    void received(std::string_view message) override {
      // Field 1 is the name of the service.
      auto name = message.size() > 2 ? message.substr(2) : std::string_view();
      if (name != "web" && name != "old") return call->finish({rpc::code::not_found, "unknown service"});
      std::string answer(rpc::prefix_bytes, '\0');
      rpc::write_prefix(answer.data(), 2);
      call->finish_with(answer + "\x08" + (name == "web" ? "\x01" : "\x02"));
    }
    void ended() override {}
    std::shared_ptr<rpc::call> call;
  };
};

struct grpc_fetch : ::testing::Test {
  health_service service;
  std::unique_ptr<rpc::server> running = std::move(*rpc::server::start({}, service));

  check_result ask(std::string name) {
    network_check c;
    c.what = network_check::kind::grpc;
    c.host = "127.0.0.1";
    c.port = running->port();
    c.path = std::move(name);
    c.timeout_us = 5'000'000;
    return carry_out(c);
  }
};

TEST_F(grpc_fetch, a_service_that_serves_is_healthy) {
  auto r = ask("web");
  EXPECT_TRUE(r.success) << r.output;
  EXPECT_EQ(r.output, "service healthy");
}

TEST_F(grpc_fetch, other_answers_fail_with_their_word) {
  EXPECT_EQ(ask("old").output, "service unhealthy (responded with \"NOT_SERVING\")");
  EXPECT_EQ(ask("none").output, "error: health rpc probe failed: rpc error: code = 5 desc = unknown service");
  service.speaks = false;
  EXPECT_TRUE(ask("web").output.starts_with("error: this server does not implement the grpc health protocol"));
}

TEST_F(grpc_fetch, nobody_listens) {
  running->stop(std::chrono::milliseconds(0));
  auto r = ask("web");
  EXPECT_FALSE(r.success);
  EXPECT_NE(r.output.find("timeout: failed to connect service \"127.0.0.1:"), std::string::npos) << r.output;
}

} // namespace
} // namespace troupe::actors::kubelet
