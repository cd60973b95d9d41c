/* The first process of a pod's shared pid namespace: reaps orphans and waits for the end. It has no C library, so that
   a pod with shareProcessNamespace costs one page. Containers of the pod can look into it, so it has nothing: no
   files, no capabilities, and a root directory that is empty. */
#include "net/process/system_call.h"
#include <linux/capability.h>
#include <linux/mount.h>
#include <linux/prctl.h>
#include <linux/sched.h>
#include <linux/signal.h>
#include <sys/syscall.h>

static long call(long n, long a, long b, long c, long d, long e) { return system_call(n, a, b, c, d, e, 0); }

/* 0 if nothing is left that a container could take. */
static int confine(void) {
  struct __user_cap_header_struct self = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct none[2] = {{0, 0, 0}, {0, 0, 0}};
  const long root = (long)"/", here = (long)".", empty = (long)"/proc"; /* any directory that is always there */
  const long quiet = MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, detach = 2 /* MNT_DETACH */;
  return call(SYS_unshare, CLONE_NEWNS, 0, 0, 0, 0) || call(SYS_mount, 0, root, 0, MS_REC | MS_PRIVATE, 0) ||
         call(SYS_mount, (long)"pause", empty, (long)"tmpfs", quiet, (long)"size=4k,mode=555") ||
         call(SYS_chdir, empty, 0, 0, 0, 0) || call(SYS_pivot_root, here, here, 0, 0, 0) ||
         call(SYS_umount2, here, detach, 0, 0, 0) || call(SYS_chdir, root, 0, 0, 0, 0) ||
         call(SYS_close_range, 0, ~0u, 0, 0, 0) || call(SYS_prctl, PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) ||
         call(SYS_capset, (long)&self, (long)none, 0, 0, 0);
}

/* Signals are waited for instead of handled: a handler would need a return trampoline. */
#if defined(__x86_64__)
__attribute__((force_align_arg_pointer)) /* No call has aligned the stack as the compiler assumes. */
#endif
void _start(void) {
  unsigned long set = (1ul << (2 - 1)) | (1ul << (15 - 1)) | (1ul << (17 - 1)); /* INT, TERM, CHLD */
  call(SYS_rt_sigprocmask, 0 /* SIG_BLOCK */, (long)&set, 0, sizeof set, 0);
  if (confine()) call(SYS_exit_group, 1, 0, 0, 0, 0);
  for (;;) {
    long got = call(SYS_rt_sigtimedwait, (long)&set, 0, 0, sizeof set, 0);
    if (got == 2 || got == 15) call(SYS_exit_group, 0, 0, 0, 0, 0);
    while (call(SYS_wait4, -1, 0, 1 /* WNOHANG */, 0, 0) > 0) {}
  }
}
