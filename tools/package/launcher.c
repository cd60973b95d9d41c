/* Starts a program of the release bundle with the bundle's own C library, wherever the bundle is.

   An ELF file can name its dynamic loader only by an absolute path. So each program is represented by a copy of this
   static launcher: ROOT/DIRECTORY/NAME maps ROOT/lib/ld.so into its own process, and lets it run ROOT/libexec/NAME.
   Because there is no second exec, /proc/self/exe and /proc/self/cmdline stay those of the launcher, and programs that
   execute themselves keep working. No variable such as LD_LIBRARY_PATH reaches a child.

   This file uses no C library, and must need no relocations, because nothing would apply them. */
#include "net/process/system_call.h"
#include <elf.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/syscall.h>

enum { segments_max = 32, added_words = 8 };

static size_t length_of(const char* text) {
  size_t length = 0;
  while (text[length] != '\0') ++length;
  return length;
}

/* Returns the end of the result. */
static char* append(char* to, const char* text) {
  while ((*to = *text++) != '\0') ++to;
  return to;
}

static int starts_with(const char* text, const char* prefix) {
  while (*prefix != '\0')
    if (*text++ != *prefix++) return 0;
  return 1;
}

static void print(const char* text) { system_call(SYS_write, 2, (long)text, (long)length_of(text), 0, 0, 0); }

static _Noreturn void fail(const char* action, const char* path) {
  print("troupe: cannot ");
  print(action);
  print(path);
  print("\nKeep the files of the release together, on a file system without noexec. To move a program, link to it.\n");
  for (;;) system_call(SYS_exit_group, 127, 0, 0, 0, 0, 0);
}

struct location {
  char root[PATH_MAX], program[PATH_MAX + 16];
  const char* name;
};

/* Returns whether `path` is that of a launcher inside a bundle. */
static int locate(const char* path, struct location* out) {
  if (path[0] != '/' || length_of(path) >= PATH_MAX) return 0;
  char* end = append(out->root, path);
  for (int part = 0; part < 2; ++part) {
    while (end > out->root && *--end != '/') {}
    if (*end != '/') return 0;
    *end = '\0';
    if (part == 0) out->name = end + 1;
  }
  append(append(append(out->program, out->root), "/libexec/"), out->name);
  return system_call(SYS_faccessat, AT_FDCWD, (long)out->program, 0, 0, 0, 0) == 0;
}

static void find_bundle(const char* argv0, struct location* out) {
  char path[PATH_MAX];
  long length = system_call(SYS_readlinkat, AT_FDCWD, (long)"/proc/self/exe", (long)path, sizeof path - 1, 0, 0);
  if (length < 0) length = 0;
  path[length] = '\0';
  /* A package upgrade has replaced the file of a process that now executes itself. */
  if (length > 10 && starts_with(path + length - 10, " (deleted)")) path[length - 10] = '\0';
  /* runc and crun execute a copy of themselves that has no path. */
  if (!locate(path, out) && !locate(argv0, out)) fail("find the bundle of ", length > 0 ? path : "this program without /proc");
}

static int map_segment(long file, char* base, const Elf64_Phdr* segment, size_t page) {
  const long protection = (segment->p_flags & PF_R ? PROT_READ : 0) | (segment->p_flags & PF_W ? PROT_WRITE : 0) |
                          (segment->p_flags & PF_X ? PROT_EXEC : 0);
  const size_t skew = segment->p_vaddr % page, from_file = skew + segment->p_filesz, whole = skew + segment->p_memsz;
  char* start = base + segment->p_vaddr - skew;
  /* Only data segments need anonymous memory. SELinux can deny it if it is executable. */
  if (whole > from_file &&
      system_call(SYS_mmap, (long)start, (long)whole, protection, MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS, -1, 0) < 0)
    return 0;
  if (system_call(SYS_mmap, (long)start, (long)from_file, protection, MAP_PRIVATE | MAP_FIXED, file,
                  (long)(segment->p_offset - skew)) < 0)
    return 0;
  /* The last page from the file continues with other content, where the segment has zeros. */
  if (whole > from_file)
    for (size_t at = from_file; at % page != 0; ++at) ((volatile char*)start)[at] = 0;
  return 1;
}

/* Maps the loader as the kernel would map a position-independent executable. Returns its address, or null. */
static const Elf64_Ehdr* map_loader(const char* path, size_t page) {
  struct {
    Elf64_Ehdr file;
    Elf64_Phdr segments[segments_max];
  } head;
  const long file = system_call(SYS_openat, AT_FDCWD, (long)path, O_RDONLY | O_CLOEXEC, 0, 0, 0);
  if (system_call(SYS_read, file, (long)&head, sizeof head, 0, 0, 0) != sizeof head || head.file.e_type != ET_DYN ||
      head.file.e_phoff != sizeof head.file || head.file.e_phnum > segments_max)
    return NULL;
  const Elf64_Phdr* const end = head.segments + head.file.e_phnum;
  size_t size = 0;
  for (const Elf64_Phdr* each = head.segments; each < end; ++each)
    if (each->p_type == PT_LOAD) size = each->p_vaddr + each->p_memsz;
  const long base = system_call(SYS_mmap, 0, (long)size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (base < 0) return NULL;
  for (const Elf64_Phdr* each = head.segments; each < end; ++each)
    if (each->p_type == PT_LOAD && !map_segment(file, (char*)base, each, page)) return NULL;
  system_call(SYS_close, file, 0, 0, 0, 0, 0);
  return (const Elf64_Ehdr*)base;
}

static Elf64_auxv_t* find_entry(Elf64_auxv_t* entry, uint64_t type) {
  while (entry->a_type != type && entry->a_type != AT_NULL) ++entry;
  return entry;
}

static _Noreturn void jump(const void* entry, const void* stack) {
#if defined(__x86_64__)
  __asm__ volatile("mov %1, %%rsp; jmp *%0" : : "r"(entry), "r"(stack) : "memory");
#else
  __asm__ volatile("mov sp, %1; br %0" : : "r"(entry), "r"(stack) : "memory");
#endif
  __builtin_unreachable();
}

/* The kernel's `stack` has argc, argv, the environment and the auxiliary vector. The loader gets a longer copy. */
__attribute__((used, visibility("hidden"))) _Noreturn void launch(char** stack) {
  const size_t argc = (size_t)stack[0];
  char **argv = stack + 1, **environment = argv + argc + 1, **environment_end = environment;
  while (*environment_end != NULL) ++environment_end;
  Elf64_auxv_t* auxiliary = (Elf64_auxv_t*)(environment_end + 1);
  char** const end = (char**)(find_entry(auxiliary, AT_NULL) + 1);

  /* This frame is never left, so the strings in it stay valid. */
  struct location bundle;
  char loader_path[PATH_MAX + 16], extensions[PATH_MAX + 32];
  find_bundle(argc > 0 ? argv[0] : "", &bundle);
  /* A node passes the bundle's directories on in PATH, which cannot express a colon. */
  for (const char* each = bundle.root; *each != '\0'; ++each)
    if (*each == ':') fail("run from a directory whose path has a colon: ", bundle.root);
  append(append(loader_path, bundle.root), "/lib/ld.so");
  const Elf64_Ehdr* loader = map_loader(loader_path, find_entry(auxiliary, AT_PAGESZ)->a_un.a_val);
  if (loader == NULL) fail("load ", loader_path);
  const char* entry = (const char*)loader + loader->e_entry;
  find_entry(auxiliary, AT_PHDR)->a_un.a_val = (uint64_t)loader + loader->e_phoff;
  find_entry(auxiliary, AT_PHNUM)->a_un.a_val = loader->e_phnum;
  find_entry(auxiliary, AT_ENTRY)->a_un.a_val = (uint64_t)entry;

  const char** const copy = __builtin_alloca_with_align((size_t)(end - stack + added_words) * sizeof(char*), 128);
  const char** next = copy + 1;
  *next++ = loader_path;
  *next++ = "--library-path";
  *next++ = "$ORIGIN/../lib";
  *next++ = "--argv0";
  *next++ = argc > 0 ? argv[0] : bundle.name;
  *next++ = bundle.program;
  for (size_t i = 1; i < argc; ++i) *next++ = argv[i];
  copy[0] = (const char*)(next - copy - 1);
  *next++ = NULL;
  /* libxtables would load the host's extensions, which may be missing or belong to another version. */
  if (starts_with(bundle.name, "iptables") || starts_with(bundle.name, "ip6tables") || starts_with(bundle.name, "nft")) {
    append(append(append(extensions, "XTABLES_LIBDIR="), bundle.root), "/lib/xtables");
    *next++ = extensions;
  }
  for (char** word = environment; word < end; ++word) *next++ = *word;
  jump(entry, copy);
}

#if defined(__x86_64__)
__asm__(".text\n.global _start\n_start: mov %rsp, %rdi\n call launch");
#else
__asm__(".text\n.global _start\n_start: mov x0, sp\n bl launch");
#endif
