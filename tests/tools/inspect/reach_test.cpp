#include "tools/inspect/reach.hpp"
#include <arpa/inet.h>
#include <cstdio>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::tools::inspect {
namespace {

/// A port of this machine where connections are taken and nothing is ever said, or, once closed, nobody listens.
struct reach_test : testing::Test {
  int silent = ::socket(AF_INET, SOCK_STREAM, 0);
  std::string file = fmt::format("{}reach_test_{}.yaml", testing::TempDir(), ::getpid());
  inspect_settings s;

  void SetUp() override {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof at;
    ASSERT_EQ(::bind(silent, reinterpret_cast<sockaddr*>(&at), size), 0);
    ASSERT_EQ(::listen(silent, 8), 0);
    ASSERT_EQ(::getsockname(silent, reinterpret_cast<sockaddr*>(&at), &size), 0);
    std::ofstream(file) << fmt::format(R"({{"clusters": [{{"name": "c", "cluster": {{"server": "http://127.0.0.1:{}"}}}}],
      "contexts": [{{"name": "x", "context": {{"cluster": "c", "user": "u"}}}}], "current-context": "x",
      "users": [{{"name": "u", "user": {{"token": "t"}}}}]}})", ntohs(at.sin_port));
    s.where.kubeconfig = file;
  }
  void TearDown() override {
    ::close(silent);
    std::remove(file.c_str());
  }
  std::string error() const {
    auto cluster = open_inspector(s, std::chrono::milliseconds(200));
    return cluster ? "" : cluster.error().message();
  }
};

TEST_F(reach_test, an_api_server_that_hangs_ends_the_wait_with_another_way_to_ask) {
  auto begun = std::chrono::steady_clock::now();
  EXPECT_NE(error().find("--direct"), std::string::npos) << error();
  EXPECT_LT(std::chrono::steady_clock::now() - begun, std::chrono::seconds(20));
}

TEST_F(reach_test, so_does_one_that_is_not_there) {
  ::shutdown(silent, SHUT_RDWR);
  ::close(silent);
  silent = -1;
  EXPECT_NE(error().find("--direct"), std::string::npos) << error();
}

TEST_F(reach_test, who_was_answered_needs_no_other_way) {
  EXPECT_EQ(in_words({403, "forbidden"}, s), "forbidden");
  EXPECT_NE(in_words({0, "timed out"}, s).find("--direct"), std::string::npos);
  s.direct = "host2";
  EXPECT_EQ(in_words({0, "timed out"}, s), "timed out") << "it is what he did";
}

} // namespace
} // namespace troupe::tools::inspect
