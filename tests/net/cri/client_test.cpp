#include "net/cri/client.hpp"
#include "net/cri/runtime.grpc.pb.h"
#include <atomic>
#include <filesystem>
#include <future>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>
#include <thread>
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

TEST(cri_client, a_stop_request_cancels_a_pull_in_the_runtime) {
  struct slow_images final : v1::ImageService::Service {
    grpc::Status PullImage(grpc::ServerContext* call, const v1::PullImageRequest*, v1::PullImageResponse*) override {
      stop.request_stop();
      while (!call->IsCancelled())
        std::this_thread::yield();
      return grpc::Status::CANCELLED;
    }
    std::stop_source stop;
  } service;
  const auto path = std::filesystem::temp_directory_path() / ("troupe-cri-" + std::to_string(::getpid()) + ".sock");
  grpc::ServerBuilder builder;
  builder.AddListeningPort("unix://" + path.string(), grpc::InsecureServerCredentials()).RegisterService(&service);
  const auto server = builder.BuildAndStart();
  const auto pulled = client("unix://" + path.string()).call(v1::PullImageRequest{}, service.stop.get_token());
  ASSERT_FALSE(pulled);
  EXPECT_EQ(pulled.error().status, grpc::StatusCode::CANCELLED);
  server->Shutdown(); // This waits for the handler.
  std::filesystem::remove(path);
}

struct cri_lists : testing::Test, v1::RuntimeService::Service {
  void SetUp() override {
    grpc::ServerBuilder builder;
    builder.AddListeningPort(endpoint, grpc::InsecureServerCredentials()).RegisterService(this);
    server = builder.BuildAndStart();
    ASSERT_TRUE(server);
  }
  grpc::Status StreamContainers(grpc::ServerContext*, const v1::ListContainersRequest*,
                                grpc::ServerWriter<v1::ListContainersResponse>* out) override {
    ++streams;
    v1::ListContainersResponse batch;
    batch.add_containers()->set_id(std::string(std::size_t{1} << 20, 'a'));
    for (int i = 0; i < batches; ++i)
      out->Write(batch);
    return {result.load(), ""};
  }
  grpc::Status ListContainers(grpc::ServerContext*, const v1::ListContainersRequest*,
                              v1::ListContainersResponse* out) override {
    out->add_containers()->set_id("listed");
    return grpc::Status::OK;
  }

  std::string endpoint = "unix-abstract:troupe-cri-lists-" + std::to_string(::getpid());
  std::atomic<int> streams{0}, batches{0};
  std::atomic<grpc::StatusCode> result{grpc::StatusCode::OK};
  std::unique_ptr<grpc::Server> server;
};

TEST_F(cri_lists, a_stream_can_exceed_the_message_limit) {
  batches = 20;
  EXPECT_EQ(client(endpoint).call(v1::ListContainersRequest{}).value().containers_size(), 20);
}

TEST_F(cri_lists, a_broken_stream_returns_no_items) {
  batches = 1;
  result = grpc::StatusCode::UNAVAILABLE;
  const auto listed = client(endpoint).call(v1::ListContainersRequest{});
  ASSERT_FALSE(listed);
  EXPECT_TRUE(listed.error().is(code::unavailable));
  EXPECT_EQ(streams, 1);
}

TEST_F(cri_lists, the_fallback_is_remembered) {
  result = grpc::StatusCode::UNIMPLEMENTED;
  client runtime_client(endpoint);
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(runtime_client.call(v1::ListContainersRequest{}).value().containers(0).id(), "listed");
  EXPECT_EQ(streams, 1);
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
