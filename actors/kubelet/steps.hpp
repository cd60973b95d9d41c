#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "policies/text/error.hpp"

namespace troupe::actors::kubelet {

/// A failed step of a volume or device operation. `respond_with` sends its code and message to the caller.
class step_error : public request_error {
public:
  explicit step_error(std::string message, errc code = errc::runtime_failed);
  [[nodiscard]] const char* what() const noexcept override { return message_.c_str(); }

private:
  std::string message_;
};

/// Returns the value, or throws the error as a `step_error`.
template <class T> T or_throw(error_or<T> result) {
  if (!result) throw step_error(result.error().message());
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

/// Returns the `step_error` that `steps` throws as a value.
task<error_or<>> try_steps(task<> steps);
/// Runs `steps` in the background and ignores a `step_error`. Only for steps that a timer repeats.
void start_repeated(task<> steps);

/// Continues a suspended task in its actor. The task is destroyed with the last copy that has not been called.
using resume_function = std::function<void()>;
/// Suspends a task. `keep` must either call its argument or store it in the actor's state.
task<> suspend_task(std::function<void(const resume_function&)> keep);

/// Runs the blocking steps of tasks. The owner passes `done_atom` messages to `done`.
class task_workers : private runtime::worker_pool {
public:
  task_workers(caf::local_actor* owner, environment_ptr env) : worker_pool(owner, std::move(env)) {}
  using worker_pool::describe;
  using worker_pool::done;

  /// When the lane is free, runs `prepare` in the actor and then `work` on a worker, and rethrows their exceptions.
  /// `work` may use the variables of the waiting task, but not the actor's state, which may be destroyed meanwhile.
  /// The task continues before the lane does.
  task<> run(std::string lane, std::function<void()> prepare, std::function<void()> work);
  task<> run(std::string lane, std::function<void()> work) {
    return run(std::move(lane), [] {}, std::move(work));
  }

private:
  void enqueue(const std::string& lane, const std::function<void()>& prepare, const std::function<void()>& work,
               std::exception_ptr* failure, const resume_function& resume);

  /// By lane. A worker that is killed must not destroy the task of an actor that still runs.
  std::map<std::string, resume_function> running_;
};

/// Sends API requests as a node, and throws `step_error` if they fail.
class node_api_caller {
public:
  explicit node_api_caller(actor_core& self) : self_(self) {}
  void bind(const dependencies& needs, const std::string& node, caf::timespan timeout);

  explicit operator bool() const { return static_cast<bool>(server_); }
  [[nodiscard]] const apiserver::user& user() const { return user_; }
  /// Returns the response even if it has an error status.
  task<shared<apiserver::reply>> execute(apiserver::call_ptr call) const;
  task<api::object_ptr> execute_checked(apiserver::call_ptr call) const;
  task<api::object_ptr> get(const apiserver::resource_path& type, std::string_view ns, std::string_view name) const {
    return execute_checked(apiserver::get(user_, type, {std::string(ns), std::string(name)}));
  }

private:
  actor_core& self_;
  apiserver::apiserver_actor server_;
  apiserver::user user_;
  caf::timespan timeout_{};
};

namespace api_paths {
inline const apiserver::resource_path nodes{"", "v1", "nodes"};
inline const apiserver::resource_path secrets{"", "v1", "secrets"};
inline const apiserver::resource_path volume_claims{"", "v1", "persistentvolumeclaims"};
} // namespace api_paths

} // namespace troupe::actors::kubelet
