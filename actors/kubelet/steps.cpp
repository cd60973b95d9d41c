#include "actors/kubelet/steps.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/tracing.hpp"

namespace troupe::actors::kubelet {

namespace {

std::exception_ptr exception_of(const std::function<void()>& step) {
  try {
    step();
    return nullptr;
  } catch (...) {
    return std::current_exception();
  }
}

task<> discard_error(task<error_or<>> steps) { co_await steps; }

} // namespace

step_error::step_error(std::string message, errc code)
    : request_error(make_error(code, message)), message_(std::move(message)) {}

task<error_or<>> try_steps(task<> steps) {
  try {
    co_await steps;
  } catch (const step_error& error) {
    co_return failure(error.what());
  }
  co_return error_or<>();
}

void start_repeated(task<> steps) { start_task(discard_error(try_steps(std::move(steps)))); }

task<> suspend_task(std::function<void(const resume_function&)> keep) {
  completion<> resumed;
  keep(resumed.callback());
  co_await resumed;
}

task<> task_workers::run(std::string lane, std::function<void()> prepare, std::function<void()> work) {
  std::exception_ptr failure;
  auto finished = suspend_task(std::bind_front(&task_workers::enqueue, this, lane, prepare, work, &failure));
  co_await finished;
  if (failure) std::rethrow_exception(failure);
}

void task_workers::enqueue(const std::string& lane, const std::function<void()>& prepare,
                           const std::function<void()>& work, std::exception_ptr* failure,
                           const resume_function& resume) {
  submit(lane, [=, this]() -> std::function<resume_function()> {
    *failure = exception_of(prepare);
    if (*failure) {
      resume();
      return nullptr;
    }
    running_[lane] = resume;
    return [=, this] {
      tracing::set_work(tracing::category::outside);
      *failure = exception_of(work);
      return [this, lane, resume] {
        running_.erase(lane);
        resume();
      };
    };
  });
}

void node_api_caller::bind(const dependencies& needs, const std::string& node, caf::timespan timeout) {
  user_ = apiserver::node(node);
  timeout_ = timeout;
  needs.bind(roles::api_server, server_);
}

task<shared<apiserver::reply>> node_api_caller::execute(apiserver::call_ptr call) const {
  if (!server_) throw step_error("the API server is not available");
  const apiserver::client client(self_, server_, timeout_);
  const auto response = co_await client.execute(call).or_error();
  if (!response) throw step_error(text_of(response.error()));
  co_return *response;
}

task<api::object_ptr> node_api_caller::execute_checked(apiserver::call_ptr call) const {
  const auto reply = co_await execute(call);
  if (!reply->ok()) throw step_error(apiserver::failure_message(reply));
  co_return reply->object.pointer();
}

} // namespace troupe::actors::kubelet
