// Starts pods by calls to a container runtime, without a cluster: what a node cannot do faster.
//   runtime_bench ENDPOINT IMAGE COUNT
#include "net/cri/client.hpp"
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fmt/format.h>
#include <vector>

namespace {

namespace v1 = runtime::v1;
using namespace troupe::net::cri;

template <class Answer> auto must(Answer answer) {
  if (answer) return std::move(*answer);
  fmt::print(stderr, "{}\n", answer.error().message);
  std::exit(1);
}

v1::PodSandboxConfig sandbox(int number) {
  v1::PodSandboxConfig out;
  auto& who = *out.mutable_metadata();
  who.set_name(fmt::format("bench-{}", number));
  who.set_uid(fmt::format("bench-{}", number));
  who.set_namespace_("bench");
  out.set_hostname(who.name());
  auto& spaces = *out.mutable_linux()->mutable_security_context()->mutable_namespace_options();
  spaces.set_pid(v1::CONTAINER);
  return out;
}

/// Milliseconds until the only container of a new pod runs.
double start_pod(client& runtime, const std::string& image, int number) {
  auto begin = std::chrono::steady_clock::now();
  v1::RunPodSandboxRequest run;
  *run.mutable_config() = sandbox(number);
  auto pod = must(runtime.call(run)).pod_sandbox_id();
  v1::CreateContainerRequest create;
  create.set_pod_sandbox_id(pod);
  *create.mutable_sandbox_config() = run.config();
  create.mutable_config()->mutable_metadata()->set_name("app");
  create.mutable_config()->mutable_image()->set_image(image);
  v1::StartContainerRequest start;
  start.set_container_id(must(runtime.call(create)).container_id());
  must(runtime.call(start));
  std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - begin;
  v1::StopPodSandboxRequest stop;
  stop.set_pod_sandbox_id(pod);
  must(runtime.call(stop));
  v1::RemovePodSandboxRequest remove;
  remove.set_pod_sandbox_id(pod);
  must(runtime.call(remove));
  return took.count();
}

} // namespace

int main(int count, char** arguments) {
  if (count != 4) {
    fmt::print(stderr, "runtime_bench ENDPOINT IMAGE COUNT\n");
    return 2;
  }
  client runtime(arguments[1]);
  std::vector<double> times;
  for (int i = 0, pods = std::max(1, std::stoi(arguments[3])); i < pods; ++i)
    times.push_back(start_pod(runtime, arguments[2], i));
  std::ranges::sort(times);
  fmt::print("{:.1f}\n", times[times.size() / 2]);
  return 0;
}
