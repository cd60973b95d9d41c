#include "tools/chaos/report/interrupt.hpp"
#include <csignal>

namespace troupe::tools::chaos {

namespace {

volatile std::sig_atomic_t wanted = 0;

extern "C" void note_interrupt(int number) {
  wanted = 1;
  std::signal(number, SIG_DFL);
}

} // namespace

void catch_interrupts() {
  for (int number : {SIGINT, SIGTERM}) std::signal(number, note_interrupt);
}

bool interrupted() noexcept { return wanted != 0; }

} // namespace troupe::tools::chaos
