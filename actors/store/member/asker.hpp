#pragma once
#include "actors/framework/base/promise.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/store/member/groups.hpp"
#include "actors/store/member/response_size.hpp"
#include <memory>
#include <utility>

namespace troupe::actors::store {

/// The answers of a group, as they come; the last one sends them.
class answer_group {
public:
  answer_group(untyped_promise to, std::size_t size) : to_(std::move(to)), missing_(size) {
    all_.answers.resize(size);
  }
  void take(std::size_t at, caf::message answer) {
    all_.answers[at] = std::move(answer);
    if (--missing_ == 0) to_.deliver(std::move(all_));
  }

private:
  untyped_promise to_;
  std::size_t missing_;
  group_answers all_;
};

/// Who waits for the answer to a request: a client, or a place in a group. Gets one answer.
class asker {
public:
  asker(untyped_promise to, bool is_remote = false) : promise_(std::move(to)), is_remote_(is_remote) {}
  asker(std::shared_ptr<answer_group> group, std::size_t at) : group_(std::move(group)), at_(at) {}

  [[nodiscard]] bool is_remote() const { return is_remote_; }
  /// The request's latest span, from which its response continues.
  [[nodiscard]] const tracing::context& cause() const { return cause_; }
  void set_cause(const tracing::context& next) {
    if (next) cause_ = next;
  }

  /// An answer, an error, or a message with one of them.
  template <class T> void deliver(T answer) const {
    const tracing::scope span(tracing::rejoin, cause_, "response");
    if (group_) group_->take(at_, make_envelope(std::move(answer)));
    else if (is_remote_) promise_.deliver(limit_to_frame(make_envelope(std::move(answer))));
    else promise_.deliver(std::move(answer));
  }

private:
  untyped_promise promise_;
  std::shared_ptr<answer_group> group_;
  std::size_t at_ = 0;
  bool is_remote_ = false;
  tracing::context cause_ = tracing::current();
};

} // namespace troupe::actors::store
