#include "net/process/fd.hpp"
#include "tools/kubectl/verbs.hpp"
#include <archive.h>
#include <archive_entry.h>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>

// `cp`: a tar archive through `exec`, so the container needs tar.
namespace troupe::tools::kubectl {

namespace {

using archive_ptr = std::unique_ptr<archive, int (*)(archive*)>;
using std::filesystem::path;

struct file_address {
  std::string ns, pod, file;
};

file_address address_of(const std::string& word) {
  if (!has(word, ":")) return {"", "", word};
  const auto [where, file] = cut(word, ":");
  const auto parts = split(where, '/');
  if (parts.empty() || parts.size() > 2) fail("filespec must match the canonical format: [[namespace/]pod:]file/path");
  return {parts.size() == 2 ? parts[0] : "", parts.back(), file};
}

std::string tidied(const std::string& file) {
  auto out = path(file).lexically_normal().string();
  return out.size() > 1 && out.ends_with('/') ? out.substr(0, out.size() - 1) : out;
}

void check_archive(archive* which, la_ssize_t result) {
  if (result < ARCHIVE_WARN)
    fail("tar: {}", archive_error_string(which) != nullptr ? archive_error_string(which) : "failed");
}

void pack(archive* to, const std::string& local, const std::string& name) {
  struct stat facts{};
  if (lstat(local.c_str(), &facts) != 0) fail("lstat {}: {}", local, lower(std::strerror(errno)));
  if (!S_ISREG(facts.st_mode) && !S_ISDIR(facts.st_mode) && !S_ISLNK(facts.st_mode)) return;
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry(archive_entry_new(), archive_entry_free);
  archive_entry_copy_stat(entry.get(), &facts);
  archive_entry_set_pathname(entry.get(), name.c_str());
  if (S_ISLNK(facts.st_mode)) archive_entry_set_symlink(entry.get(), std::filesystem::read_symlink(local).c_str());
  check_archive(to, archive_write_header(to, entry.get()));
  if (S_ISDIR(facts.st_mode))
    for (const auto& each : folder_entries(local))
      pack(to, each, name + "/" + path(each).filename().string());
  if (!S_ISREG(facts.st_mode)) return;
  const net::process::fd file(::open(local.c_str(), O_RDONLY | O_CLOEXEC));
  std::string buffer(65536, '\0');
  for (ssize_t got = 0; (got = ::read(file.number(), buffer.data(), buffer.size())) != 0;) {
    if (got < 0) fail("cannot read {}", local);
    check_archive(to, archive_write_data(to, buffer.data(), static_cast<std::size_t>(got)));
  }
}

/// The container is not trusted: only files and folders are made, and only below `local`.
void unpack(int descriptor, const std::string& prefix, const std::string& local) {
  const archive_ptr from(archive_read_new(), archive_read_free);
  archive_read_support_format_tar(from.get());
  check_archive(from.get(), archive_read_open_fd(from.get(), descriptor, 65536));
  archive_entry* entry = nullptr;
  for (int result = 0; (result = archive_read_next_header(from.get(), &entry)) != ARCHIVE_EOF;) {
    check_archive(from.get(), result);
    const auto name = tidied(archive_entry_pathname(entry) != nullptr ? archive_entry_pathname(entry) : "");
    const auto below = path(name).lexically_relative(prefix);
    if (below.empty() || *below.begin() == "..") {
      remark("warning: file {} is outside target destination, skipping\n", quote(name));
      continue;
    }
    const auto target = below == "." ? path(local) : path(local) / below;
    if (archive_entry_filetype(entry) == AE_IFDIR) {
      std::filesystem::create_directories(target);
    } else if (archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry) != nullptr) {
      remark("warning: skipping link or special file: {}\n", quote(target.string()));
    } else {
      if (target.has_parent_path()) std::filesystem::create_directories(target.parent_path());
      const net::process::fd file(::open(target.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666));
      if (!file) fail("open {}: {}", target.string(), lower(std::strerror(errno)));
      check_archive(from.get(), archive_read_data_into_fd(from.get(), file.number()));
    }
  }
}

void copy_in(session& s, const item& pod, const std::string& local, std::string remote, int spool) {
  if (!path_exists(local)) fail("{} doesn't exist in local filesystem", local);
  const auto container = container_of(s, pod);
  try {
    run_remote(s, pod, {container, {"test", "-d", remote}});
    remote += "/" + path(tidied(local)).filename().string();
  } catch (const remote_exit&) { // NOLINT(bugprone-empty-catch): The destination is not a directory.
  }
  const path target = remote.ends_with("/.") ? remote : tidied(remote);
  const archive_ptr to(archive_write_new(), archive_write_free);
  archive_write_set_format_gnutar(to.get());
  check_archive(to.get(), archive_write_open_fd(to.get(), spool));
  pack(to.get(), tidied(local), target.filename());
  check_archive(to.get(), archive_write_close(to.get()));
  lseek(spool, 0, SEEK_SET);
  auto line = split(s.flags.on("no-preserve") ? "tar --no-same-permissions --no-same-owner -xmf -" : "tar -xmf -", ' ');
  if (target.has_parent_path()) line.insert(line.end(), {"-C", target.parent_path()});
  run_remote(s, pod, {container, line, spool});
}

void run_copy(session& s) {
  if (s.flags.operands.size() != 2) fail("source and destination are required");
  const auto from = address_of(s.flags.operands[0]), to = address_of(s.flags.operands[1]);
  if (!from.pod.empty() && !to.pod.empty()) fail("one of src or dest must be a local file specification");
  if (from.pod.empty() && to.pod.empty()) fail("one of src or dest must be a remote file specification");
  if (from.file.empty() || to.file.empty()) fail("filepath can not be empty");
  const auto& remote = from.pod.empty() ? to : from;
  item pod{builtin("v1", "Pod"), or_else(remote.ns, s.ns()), remote.pod};
  pod.object = s.server().get(pod.path());
  const auto spool = [] { // Without a name, so that it goes however the program ends.
    const scratch_folder folder("kubectl-cp-");
    return net::process::fd(::open((folder.path + "/archive").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  }();
  if (!spool) fail("cannot create a temporary file");
  if (from.pod.empty()) return copy_in(s, pod, from.file, to.file, spool.number());
  const path source = tidied(from.file);
  const auto name = or_else(source.filename(), ".");
  run_remote(s, pod,
             {container_of(s, pod),
              {"tar", "cf", "-", "-C", or_else(source.parent_path(), "."), "./" + name},
              -1,
              spool.number()});
  lseek(spool.number(), 0, SEEK_SET);
  unpack(spool.number(), name, to.file);
}

} // namespace

void add_copy(commands& to) {
  to.push_back({"cp", "SOURCE DESTINATION",
                "Copy files and directories to or from a container. The container must have tar",
                "site/ web-1:/srv\nshop/web-1:/var/log/app.log app.log -c main", "container no-preserve", run_copy});
}

} // namespace troupe::tools::kubectl
