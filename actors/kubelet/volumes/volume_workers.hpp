#pragma once
#include "actors/framework/base/error.hpp"
#include "actors/framework/blocking/worker.hpp"

namespace troupe::actors::kubelet {

/// An actor that owns `volume_workers` needs this in its interface, and `on_done` in its behavior.
using volume_work_done = caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>;

/// Runs file operations on volumes, which can be slow or hang on an unreachable server, outside their actor's thread.
class volume_workers {
public:
  template <class Actor>
  volume_workers(Actor* self, environment_ptr env)
      : core_(&self->core()), pool_(std::make_shared<runtime::worker_pool>(self, std::move(env))) {}

  /// Responds to the current request with the result of `work`, or with the message of its exception. Operations on one
  /// `path` run in order. The request fails at once if `pending_max` of them have not finished.
  template <class Work, class Result = std::invoke_result_t<Work>>
  caf::result<Result> run(const std::string& path, Work work, std::size_t pending_max = 128) const {
    return submit<Result>(path, pending_max, [work = std::move(work)](const auto& response) {
      if constexpr (std::is_void_v<Result>) {
        work();
        return [response] { response.deliver(); };
      } else {
        return [response, result = work()] { response.deliver(result); };
      }
    });
  }

  /// Like `run`, but `work` returns a function that runs in the actor and delivers the response.
  template <class Result, class Work>
  caf::result<Result> submit(const std::string& path, std::size_t pending_max, Work work) const {
    if (pool_->jobs_in(path) >= pending_max)
      return make_error(errc::runtime_failed, "an earlier operation on " + path + " has not finished");
    const response_promise<Result> response(*core_);
    auto attempt = [response, work = std::move(work)]() -> std::function<void()> {
      try {
        return work(response);
      } catch (const std::exception& error) {
        return [response, failure = make_error(errc::runtime_failed, error.what())] { response.deliver(failure); };
      }
    };
    pool_->submit(path, [attempt = std::move(attempt)]() mutable { return std::move(attempt); });
    return response;
  }

  [[nodiscard]] auto on_done() const {
    return [pool = pool_](runtime::done_atom, std::uint32_t worker, const std::string& lane,
                          const runtime::continuation& next) { pool->done(worker, lane, next); };
  }
  [[nodiscard]] api::json::object describe() const { return pool_->describe(); }

private:
  actor_core* core_;
  std::shared_ptr<runtime::worker_pool> pool_;
};

} // namespace troupe::actors::kubelet
