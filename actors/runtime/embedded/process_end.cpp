#include "actors/runtime/embedded/process_end.hpp"
#include <boost/asio/posix/stream_descriptor.hpp>
#include <sys/syscall.h>
#include <unistd.h>

namespace troupe::actors::runtime {

void tell_end(const std::shared_ptr<io_thread>& io, std::uint32_t pid, std::function<void()> ended) {
  if (pid == 0 || !ended) return;
  io->post([ended = std::move(ended), io = std::weak_ptr(io), pid] {
    auto alive = io.lock();
    if (!alive) return;
    int handle = static_cast<int>(::syscall(SYS_pidfd_open, pid, 0));
    if (handle < 0) return ended(); // Better too early than never.
    auto process = std::make_shared<boost::asio::posix::stream_descriptor>(alive->context(), handle);
    process->async_wait(boost::asio::posix::stream_descriptor::wait_read, [process, ended](auto ec) {
      if (!ec) ended();
    });
  });
}

} // namespace troupe::actors::runtime
