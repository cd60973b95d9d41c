#include "net/cri/client.hpp"
#include "net/cri/runtime.grpc.pb.h"
#include <filesystem>
#include <future>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace troupe::net::cri {
namespace {

/// A runtime of which only the version is known.
struct silent_runtime final : v1::RuntimeService::Service {
  grpc::Status Version(grpc::ServerContext*, const v1::VersionRequest*, v1::VersionResponse* answer) override {
    answer->set_runtime_name("silent");
    return grpc::Status::OK;
  }
};

TEST(cri_client, reaches_a_runtime_that_starts_later_and_tells_silence_from_a_refusal) {
  auto path = std::filesystem::temp_directory_path() / ("troupe-cri-" + std::to_string(::getpid()) + ".sock");
  client one("unix://" + path.string());
  auto nobody = one.call(v1::VersionRequest{});
  ASSERT_FALSE(nobody);
  EXPECT_TRUE(nobody.error().is(code::unavailable)) << nobody.error().message;
  silent_runtime service;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix://" + path.string(), grpc::InsecureServerCredentials());
  builder.RegisterService(&service);
  auto server = builder.BuildAndStart();
  client late("unix://" + path.string());
  auto version = late.call(v1::VersionRequest{});
  ASSERT_TRUE(version) << version.error().message;
  EXPECT_EQ(version->runtime_name(), "silent");
  auto refused = late.call(v1::ListContainersRequest{});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().is(code::unimplemented)) << refused.error().status;
  for (int call = 0; call < 2; ++call) {
    auto called = std::make_shared<std::promise<void>>();
    auto finished = called->get_future();
    late.begin(v1::StopContainerRequest{}, [called](const answer<v1::StopContainerResponse>&) {
      called->set_value();
      throw std::runtime_error("an exception must not reach the thread of gRPC");
    });
    EXPECT_EQ(finished.wait_for(std::chrono::seconds(60)), std::future_status::ready);
  }
  server->Shutdown();
  std::filesystem::remove(path);
}

TEST(cri_client, can_be_destroyed_before_a_callback_returns) {
  for (int round = 0; round < 20; ++round) {
    std::promise<void> destroyed;
    auto released = std::make_shared<std::promise<void>>();
    auto finished = released->get_future();
    {
      client absent("unix:///nonexistent/troupe-cri.sock");
      auto on_release = std::shared_ptr<void>(nullptr, [released](void*) { released->set_value(); });
      absent.begin(v1::StopContainerRequest{},
                   [on_release, later = destroyed.get_future().share()](const auto&) { later.wait(); });
    }
    destroyed.set_value();
    ASSERT_EQ(finished.wait_for(std::chrono::seconds(60)), std::future_status::ready);
  }
}

} // namespace
} // namespace troupe::net::cri
