#include "net/process/poll.hpp"
#include "net/process/thread_stack.hpp"
#include <array>
#include <atomic>
#include <functional>
#include <future>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace troupe::net::process {
namespace {

/// Returns whether a stack is available while `receive` waits for a byte, which it must still get.
bool has_stack_during(const std::function<bool(int)>& receive) {
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
  const timeval limit{60, 0};
  EXPECT_EQ(::setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit), 0);
  std::atomic<pid_t> waiter{0};
  auto received = std::async(std::launch::async, [&] {
    waiter = ::gettid();
    return receive(ends[0]);
  });
  while (waiter == 0 || is_runnable(waiter))
    std::this_thread::yield();
  const bool has_stack = stack_of(waiter).has_value();
  EXPECT_EQ(::write(ends[1], "x", 1), 1);
  EXPECT_TRUE(received.get());
  for (const int end : ends)
    ::close(end);
  return has_stack;
}

TEST(thread_stack, a_poll_continues_after_the_signal) {
  EXPECT_TRUE(has_stack_during([](int descriptor) {
    pollfd event{descriptor, POLLIN, 0};
    return poll_for(event, std::chrono::minutes(1)) == 1;
  }));
}

TEST(thread_stack, a_call_that_would_fail_gets_no_signal) {
  EXPECT_FALSE(has_stack_during([](int descriptor) {
    char byte = 0;
    return ::read(descriptor, &byte, 1) == 1;
  }));
}

} // namespace
} // namespace troupe::net::process
