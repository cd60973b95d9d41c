/* Replaces libsystemd in conmon, which uses it only for a log driver that Troupe never selects. That library and its
   dependencies would take over a third of the memory of each conmon. See journal_stub.hpp. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

int sd_journal_sendv(void) { return -ENOSYS; }
int sd_journal_sendv_with_location(void) { return -ENOSYS; }

/* The OCI runtime needs the real library, so it must inherit neither the variable nor the descriptor. */
__attribute__((constructor)) static void remove_preload(void) {
  enum { journal_stub_target = 4 };
  unsetenv("LD_PRELOAD");
  close(journal_stub_target);
}
