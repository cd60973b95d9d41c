/* Copies the lines of a container's log from standard input into rotated files. Usage: log-writer PATH BYTES FILES

   Only the process that writes a log can keep it within a limit: a burst outruns any observer, and the node may be
   stopped. conmon's own limit discards the full file. This program has no C library, because each container runs one.
   policies/runtime/log_rotation.hpp describes the files, and container_log_writer.hpp the protocol with the node. */
#include "net/process/system_call.h"
#include <linux/errno.h>
#include <linux/fcntl.h>
#include <linux/prctl.h>
#include <linux/stat.h>
#include <linux/time_types.h>
#include <sys/syscall.h>

enum { path_max = 4096, name_max = 256, time_size = 15, counter_size = 9, lock_exclusive = 2, unlock = 8 };

static char arguments[3 * path_max], directory_path[path_max];
static char input[64 * 1024]; /* conmon splits lines at 8 KiB. */
static const char *log_path, *log_name;
static long bytes_max, files_max;
static long file = -1, file_size;
static unsigned long file_inode;
static long room; /* The current file can grow to this size before older files must be deleted. */
static struct statx status;

/* The files in the log's directory, without the current one. */
static struct {
  long bytes, rotated, own_rotated;
  char oldest[name_max], newest[name_max];
} others;

static long call(long n, long a, long b, long c, long d) { return system_call(n, a, b, c, d, 0, 0); }

static int read_status(long directory, const char* name, long flags) {
  return system_call(SYS_statx, directory, (long)name, flags, STATX_INO | STATX_SIZE, (long)&status, 0) == 0;
}

/* Returns the end of the copy. */
static char* copy(char* to, const char* from) {
  while ((*to = *from++)) ++to;
  return to;
}

static const char* after_prefix(const char* text, const char* prefix) {
  while (*prefix)
    if (*text++ != *prefix++) return 0;
  return text;
}

static long parse_number(const char* text) {
  long value = 0;
  while (*text >= '0' && *text <= '9') value = value * 10 + (*text++ - '0');
  return value;
}

static char* put_number(char* to, long value, int digits) {
  for (int i = digits; i-- > 0; value /= 10) to[i] = (char)('0' + value % 10);
  to[digits] = 0;
  return to + digits;
}

/* Writes the current UTC time as 20261122-160228. */
static void put_time(char* to) {
  static struct __kernel_timespec now;
  call(SYS_clock_gettime, 0 /* CLOCK_REALTIME */, (long)&now, 0, 0);
  long day = now.tv_sec / 86400, year = 1970, month = 1;
  for (;; ++month) {
    if (month > 12) month = 1, ++year;
    const int is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    const long days = month == 2 ? 28 + is_leap : 30 + (month + month / 8) % 2;
    if (day < days) break;
    day -= days;
  }
  to = copy(put_number(to, year * 10000 + month * 100 + day + 1, 8), "-");
  const long second = now.tv_sec % 86400;
  put_number(to, second / 3600 * 10000 + second / 60 % 60 * 100 + second % 60, 6);
}

/* Returns the part of a rotated file's name that orders it, or null for another file. */
static const char* order_of(const char* name) {
  for (; *name; ++name) {
    const char* order = after_prefix(name, ".log.2");
    if (order) return order - 1;
  }
  return 0;
}

static int is_before(const char* left, const char* right) {
  while (*left && *left == *right) ++left, ++right;
  return (*left == 'g' ? 0 : *left) < (*right == 'g' ? 0 : *right); /* ".gz" comes before a counter. */
}

static void count_file(long directory, const char* name) {
  const char *suffix = after_prefix(name, log_name), *order = order_of(name);
  if (name[0] == '.' || (suffix && !*suffix) || !read_status(directory, name, AT_SYMLINK_NOFOLLOW)) return;
  others.bytes += (long)status.stx_size;
  if (!order) return;
  if (others.rotated == 0 || is_before(order, order_of(others.oldest))) copy(others.oldest, name);
  if (others.rotated == 0 || is_before(order_of(others.newest), order)) copy(others.newest, name);
  ++others.rotated;
  if (suffix) ++others.own_rotated;
}

/* Fills `others`. Returns the open directory, or an error. */
static long list_directory(void) {
  struct entry {
    unsigned long inode, offset;
    unsigned short size;
    unsigned char type;
    char name[];
  };
  static _Alignas(struct entry) char entries[2048];
  const long directory = call(SYS_openat, AT_FDCWD, (long)directory_path, O_RDONLY | O_DIRECTORY, 0);
  others.bytes = others.rotated = others.own_rotated = 0;
  for (long size; (size = call(SYS_getdents64, directory, (long)entries, sizeof entries, 0)) > 0;)
    for (long at = 0; at < size; at += ((struct entry*)(entries + at))->size)
      count_file(directory, ((struct entry*)(entries + at))->name);
  return directory;
}

/* Deletes the oldest rotated files, including those of earlier runs, until the current file can have this size. */
static void make_room(long size) {
  for (int deleted = 1; deleted;) {
    const long directory = list_directory();
    room = bytes_max * files_max - others.bytes;
    const int keeps_only_newest = others.rotated == 1 && others.own_rotated == 1;
    deleted = others.rotated > 0 && !keeps_only_newest && (room < size || others.rotated >= files_max) &&
              call(SYS_unlinkat, directory, (long)others.oldest, 0, 0) == 0;
    call(SYS_close, directory, 0, 0, 0);
  }
  if (room < size) room = bytes_max;
}

static int rotate(void) {
  static char name[name_max + time_size + counter_size + 3];
  const long directory = list_directory();
  char* order = copy(copy(name, log_name), ".");
  put_time(order);
  /* The names must keep their order within a second, and if the clock is set back. */
  if (others.rotated > 0 && !is_before(order_of(others.newest), order)) {
    const char* newest = order_of(others.newest);
    for (int i = 0; i < time_size; ++i) order[i] = newest[i];
    const long counter = newest[time_size] == '.' ? parse_number(newest + time_size + 1) : 0;
    put_number(copy(order + time_size, "."), counter + 1, counter_size);
  }
  const long result = system_call(SYS_renameat2, directory, (long)log_name, directory, (long)name, 0, 0);
  call(SYS_close, directory, 0, 0, 0);
  return result == 0;
}

static void close_log(void) {
  call(SYS_close, file, 0, 0, 0);
  file = -1;
}

/* The node or an administrator may have renamed, truncated or deleted the file since the last write. */
static int open_log(void) {
  if (file < 0 || !read_status(AT_FDCWD, log_path, 0) || status.stx_ino != file_inode) {
    close_log();
    file = call(SYS_openat, AT_FDCWD, (long)log_path, O_WRONLY | O_APPEND | O_CREAT, 0600);
    if (file < 0 || !read_status(file, "", AT_EMPTY_PATH)) return 0;
    file_inode = status.stx_ino;
    room = 0;
  }
  file_size = (long)status.stx_size;
  return 1;
}

static long size_of_whole_lines(const char* text, long size) {
  while (size > 0 && text[size - 1] != '\n') --size;
  return size > 0 ? size : 0;
}

/* Drops what it cannot write, so that a full disk does not stop the container. */
static void store(const char* text, long size) {
  while (size > 0 && open_log()) {
    long part = size <= bytes_max - file_size ? size : size_of_whole_lines(text, bytes_max - file_size);
    if (part == 0 && file_size > 0) {
      if (!rotate()) return;
      continue;
    }
    /* A line that is longer than the limit gets a file of its own. */
    if (part == 0)
      while (part < size && text[part++] != '\n') {}
    if (file_size + part > room) make_room(file_size + part);
    if (call(SYS_write, file, (long)text, part, 0) != part) {
      call(SYS_ftruncate, file, file_size, 0, 0); /* Half a line would corrupt the next one. */
      return;
    }
    text += part, size -= part;
  }
}

static void copy_input(void) {
  static const struct __kernel_timespec reopen_time = {0, 100 * 1000 * 1000};
  long held = 0;
  for (int was_closed = 0;;) {
    const long got = call(SYS_read, 0, (long)(input + held), (long)sizeof input - held, 0);
    if (got == -EINTR) continue;
    if (got <= 0 && was_closed) return;
    if (got <= 0) {
      /* After a rollback, the node can tell conmon to close and reopen the pipe. */
      call(SYS_flock, 0, unlock, 0, 0);
      close_log();
      call(SYS_nanosleep, (long)&reopen_time, 0, 0, 0);
      was_closed = 1;
      continue;
    }
    if (was_closed) call(SYS_flock, 0, lock_exclusive, 0, 0);
    was_closed = 0;
    held += got;
    long whole = size_of_whole_lines(input, held);
    if (whole == 0 && held == sizeof input) whole = held;
    store(input, whole);
    held -= whole;
    for (long i = 0; i < held; ++i) input[i] = input[whole + i];
  }
}

static const char* next_argument(const char* argument) {
  while (*argument++) {}
  return argument;
}

static int read_arguments(void) {
  const long source = call(SYS_openat, AT_FDCWD, (long)"/proc/self/cmdline", O_RDONLY, 0);
  const long size = call(SYS_read, source, (long)arguments, sizeof arguments - 4, 0);
  call(SYS_close, source, 0, 0, 0);
  log_path = next_argument(arguments);
  const char *bytes = next_argument(log_path), *end = bytes - 1;
  bytes_max = parse_number(bytes);
  files_max = parse_number(next_argument(bytes));
  if (size <= 0 || log_path[0] != '/' || end - log_path >= path_max) return 0;
  for (log_name = end; log_name[-1] != '/';) --log_name;
  copy(directory_path, log_path);
  directory_path[log_name - log_path] = 0;
  return end - log_name < name_max && bytes_max > 0 && files_max > 1;
}

#if defined(__x86_64__)
__attribute__((force_align_arg_pointer)) /* No call has aligned the stack as the compiler assumes. */
#endif
void _start(void) {
  /* A shutdown of the host signals all processes, but the last lines of the container must still be written. */
  static const unsigned long all_signals = ~0ul;
  static char pid[11];
  call(SYS_rt_sigprocmask, 0 /* SIG_BLOCK */, (long)&all_signals, 0, sizeof all_signals);
  call(SYS_prctl, PR_SET_NAME, (long)"log-writer", 0, 0);
  if (!read_arguments() || !open_log()) call(SYS_exit_group, 1, 0, 0, 0);
  const long child = call(SYS_clone, 17 /* SIGCHLD */, 0, 0, 0);
  if (child > 0) call(SYS_write, 1, (long)pid, put_number(pid, child, 10) - pid, 0);
  if (child == 0) copy_input();
  call(SYS_exit_group, child < 0, 0, 0, 0);
}
