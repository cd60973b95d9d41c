#pragma once
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/system_messages.hpp>
#include <exception>
#include <string>
#include <tl/expected.hpp>

namespace troupe::actors {

/// Returns the result of `work`, an `expected` with a text as its error. An exception becomes that error, so that it
/// fails one operation instead of its actor or thread.
template <class Work> auto or_error(Work&& work) -> decltype(work()) {
  try {
    return work();
  } catch (const std::exception& e) {
    return tl::unexpected(std::string("internal error: ") + e.what());
  }
}

/// If an exception stops `helper`, sends `message(reason)` to its `owner`.
template <class Helper, class Message>
void report_exception(const Helper& helper, const caf::actor_addr& owner, Message message) {
  helper->attach_functor([owner, message](const caf::error& reason) {
    if (code_of(reason) != errc::unhandled_exception) return;
    if (auto alive = caf::actor_cast<caf::actor>(owner)) actors::notify(alive, message(reason));
  });
}

/// If an exception stops `helper`, its `owner` stops too, and the owner's supervisor restarts both. Unlike a link, this
/// ignores every other exit of the helper.
template <class Helper> void fail_with(const Helper& helper, const caf::actor_addr& owner) {
  report_exception(helper, owner, [](const caf::error& reason) { return caf::exit_msg{{}, reason}; });
}

} // namespace troupe::actors
