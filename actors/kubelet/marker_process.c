/* A process that only shows its name and arguments. It forks, and the child waits until its standard input is closed.
   It has no C library, so it needs only a few pages of memory. */
#include "net/process/system_call.h"
#include <sys/syscall.h>

#if defined(__x86_64__)
__attribute__((force_align_arg_pointer)) /* No call has aligned the stack as the compiler assumes. */
#endif
void _start(void) {
  /* The node replaces its process image in an upgrade, so it could not reap a direct child. */
  const long child = system_call(SYS_clone, 17 /* SIGCHLD */, 0, 0, 0, 0, 0);
  char byte;
  if (child == 0) system_call(SYS_read, 0, (long)&byte, 1, 0, 0, 0);
  system_call(SYS_exit_group, child < 0, 0, 0, 0, 0, 0);
}
