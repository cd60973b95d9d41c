// An LD_PRELOAD library that moves the wall clock and the monotonic clock ahead together, as if the machine had been
// paused. The file $SHIFTED_CLOCK holds the offset in seconds as a 64-bit integer, and can change at any time.
// Debian 12's libfaketime cannot do this: it does not shift the deadlines of pthread_cond_clockwait and futexes.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const int64_t no_offset = 0;
static const volatile int64_t* offset = &no_offset;

static void* real_clock_gettime;
static void* real_clockwait;
static void* real_timedwait;
static void* real_syscall;

// jemalloc reads the clock before constructors run, so the functions are resolved at their first use.
static void* resolved(void** function, const char* name) {
  if (!*function) *function = dlsym(RTLD_NEXT, name);
  return *function;
}
#define REAL(pointer, name) ((typeof(&name))resolved(&pointer, #name))

__attribute__((constructor)) static void map_offset(void) {
  const int file = open(getenv("SHIFTED_CLOCK"), O_RDONLY | O_CLOEXEC);
  offset = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
  if (offset == MAP_FAILED) abort();
  close(file);
}

static struct timespec unshifted(const struct timespec* deadline) {
  const time_t seconds = deadline->tv_sec - *offset;
  return (struct timespec){seconds < 0 ? 0 : seconds, deadline->tv_nsec};
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = REAL(real_clock_gettime, clock_gettime)(clock, now);
  if (result == 0 && clock >= 0 && clock != CLOCK_PROCESS_CPUTIME_ID && clock != CLOCK_THREAD_CPUTIME_ID)
    now->tv_sec += *offset;
  return result;
}

int gettimeofday(struct timeval* restrict now, void* restrict zone) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (out) *out = now.tv_sec;
  return now.tv_sec;
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* deadline) {
  const struct timespec real = unshifted(deadline);
  return REAL(real_clockwait, pthread_cond_clockwait)(condition, mutex, clock, &real);
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* deadline) {
  const struct timespec real = unshifted(deadline);
  return REAL(real_timedwait, pthread_cond_timedwait)(condition, mutex, &real);
}

// std::future and Abseil wait on futexes with absolute deadlines.
long syscall(long number, ...) {
  long arguments[6];
  va_list list;
  va_start(list, number);
  for (int i = 0; i < 6; ++i)
    arguments[i] = va_arg(list, long);
  va_end(list);
  struct timespec real;
  if (number == SYS_futex && (arguments[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && arguments[3] != 0) {
    real = unshifted((const struct timespec*)arguments[3]);
    arguments[3] = (long)&real;
  }
  return REAL(real_syscall, syscall)(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4],
                                     arguments[5]);
}
