#include "actors/framework/base/step_board.hpp"
#include <benchmark/benchmark.h>
#include <fmt/format.h>

/// What components spend on notes for `inspect follow`: a pod that is started has about ten.
namespace troupe::actors {
namespace {

void note(benchmark::State& state) {
  static step_board board;
  std::vector<std::string> keys;
  for (int i = 0; i < 1000; ++i) keys.push_back(fmt::format("/registry/pods/default/web-{}", i));
  std::int64_t revision = 0;
  api::time_point at;
  for (auto _ : state) {
    at += std::chrono::microseconds(1);
    auto& key = keys[static_cast<std::size_t>(++revision) % keys.size()];
    board.note(key, at, policies::inspection::stage::written, revision, "apiserver",
               "status changed for system:node:host1");
  }
  state.SetItemsProcessed(state.iterations());
}
BENCHMARK(note)->ThreadRange(1, 2)->UseRealTime();

} // namespace
} // namespace troupe::actors
