#include "actors/process/installation.hpp"
#include "actors/process/version.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "net/process/programs.hpp"
#include "net/registry/digest.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/store/interface/shard_map.hpp"
#include "policies/text/strings.hpp"
#include "storage/engine/directory.hpp"
#include "storage/files/replace.hpp"
#include "storage/mvcc/command.hpp"
#include "storage/raft/encoding.hpp"
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <fstream>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;

/// Only the install script and `unpack` write this file, so it also proves that the whole directory is Troupe's.
constexpr const char* tarball_marker = "tarball.sha256";

void check_call(bool succeeded, std::string_view action, const fs::path& path) {
  if (!succeeded) throw command_error(fmt::format("cannot {} {}: {}", action, path.string(), std::strerror(errno)));
}

void remove_entry(const fs::path& path) {
  unwrap(net::owned::directory(path.parent_path()).remove(path.filename().string()));
}

/// New files inherit the SELinux label of their directory. With that of a library, systemd may not start them.
void restore_labels(const fs::path& path) {
  if (::access("/sys/fs/selinux/enforce", F_OK) != 0) return;
  const auto done = net::process::run({.argv = {"restorecon", "-R", path.string()}});
  if (!done.ok())
    throw command_error(fmt::format("cannot set the SELinux labels of {}: restorecon: {}", path.string(),
                                    net::process::error_of(done)));
}

} // namespace

policies::upgrade::build own_build() {
  return {program_version(),
          {},
          {{"store", storage::engine::directory_format},
           {"command", storage::mvcc::command_version},
           {"raft", storage::raft::encoding_version},
           {"join", policies::joining::protocol_version},
           {policies::upgrade::shard_map_name, policies::cluster::newest_shard_map_format}}};
}

std::string file_checksum(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  net::registry::digester digest;
  std::string buffer(std::size_t{1} << 16, '\0');
  while (in.read(buffer.data(), std::ssize(buffer)).gcount() > 0)
    digest.add({buffer.data(), static_cast<std::size_t>(in.gcount())});
  return in.eof() ? digest.text().substr(std::strlen("sha256:")) : "";
}

installation::installation(const std::filesystem::path& binary) : root_(binary.parent_path().parent_path()) {
  tarball_ = binary == root_ / "bin/troupe" && ::access((root_ / tarball_marker).c_str(), F_OK) == 0;
  if (!tarball_) root_ = binary;
}

error_or<> installation::check_replaceable() const {
  const auto directory = root_.parent_path().string();
  struct stat status{};
  std::error_code ignored;
  if (root_.extension() == ".next" || root_.extension() == ".previous" ||
      !fs::equivalent(binary(slot::current), "/proc/self/exe", ignored))
    return failure("it does not run the binary that is installed on its host; restart it");
  if (!tarball_ && net::process::is_bundled(root_.string()))
    return failure(
        "its files were not installed by install.sh or the package; install them that way, or use a newer image");
  if (::access(directory.c_str(), W_OK) != 0 || ::stat(directory.c_str(), &status) != 0)
    return failure(fmt::format("it cannot write to {}; upgrade it by hand", directory));
  // Any user could put a binary there, which the node would run as the previous version.
  if ((status.st_mode & S_IWOTH) != 0)
    return failure(fmt::format("all users can write to {}; install it elsewhere", directory));
  return {};
}

std::filesystem::path installation::path(slot s) const {
  if (s == slot::current) return root_;
  return root_.string() + (s == slot::next ? ".next" : ".previous");
}

std::filesystem::path installation::binary(slot s) const { return tarball_ ? path(s) / "bin/troupe" : path(s); }

std::string installation::checksum(slot s) const {
  return tarball_ ? net::user_files::read_word(path(s) / tarball_marker).value_or("") : file_checksum(path(s));
}

policies::upgrade::build installation::probe(slot s) const {
  const auto result = net::process::run({.argv = {binary(s).string(), "upgrade", "--print-build"}});
  const auto document = policies::documents::read_object(result.out);
  auto out = policies::upgrade::decode_build(document.value_or(api::json::object()));
  if (!result.ok() || out.version.empty())
    throw command_error(fmt::format("{} does not run on this host, or is not a release with 'troupe upgrade' "
                                    "(exit status {}): {}",
                                    binary(s).string(), result.code, text::trim(result.err)));
  out.sha256 = checksum(s);
  return out;
}

void installation::receive(std::uint64_t offset, std::uint64_t size, std::string_view bytes) const {
  // The store may be on the same disk, and a tarball grows when it is unpacked.
  constexpr std::uint64_t reserve = std::uint64_t{256} << 20, growth = 5;
  if (offset == 0) {
    remove_entry(upload());
    if (const auto needed = size * (tarball_ ? growth : 1) + reserve; fs::space(root_).available < needed)
      throw command_error(fmt::format("{} needs {} MiB of free space", root_.parent_path().string(), needed >> 20));
  }
  const int flags = O_WRONLY | O_CLOEXEC | O_NOFOLLOW | (offset == 0 ? O_CREAT | O_EXCL : 0);
  const net::process::fd file(::open(upload().c_str(), flags, 0600));
  check_call(file &&
                 ::pwrite(file.number(), bytes.data(), bytes.size(), static_cast<off_t>(offset)) == std::ssize(bytes),
             "write", upload());
}

void installation::unpack(const std::string& sha256) const {
  const auto target = path(slot::next);
  unwrap(net::owned::make_directories(target, 0755));
  const auto tar = net::process::run(
      {.argv = {"tar", "-xpzf", upload().string(), "-C", target.string(), "--strip-components=1", "--no-same-owner"},
       .limit = std::chrono::seconds(90)});
  remove_entry(upload());
  if (!tar.ok()) throw command_error("cannot unpack the tarball: " + net::process::error_of(tar));
  restore_labels(target);
  // The marker must not reach the disk before the files do.
  const net::process::fd directory(::open(target.c_str(), O_RDONLY | O_CLOEXEC));
  check_call(::syncfs(directory.number()) == 0, "sync", target);
  unwrap(net::certificates::save_public(target / tarball_marker, sha256 + "\n"));
}

void installation::stage(const std::string& sha256) const {
  if (checksum(slot::next) == sha256) return;
  if (file_checksum(upload()) != sha256) {
    remove_entry(upload());
    throw command_error("the uploaded file does not have the expected checksum");
  }
  remove_entry(path(slot::next));
  if (tarball_) return unpack(sha256);
  unwrap(net::owned::directory(root_.parent_path()).set_mode(upload().filename().string(), 0755));
  unwrap(storage::files::commit(upload(), path(slot::next), storage::files::durability::power_failure));
}

void installation::discard() const {
  remove_entry(upload());
  remove_entry(path(slot::next));
}

void installation::activate(slot s) const {
  const auto other = path(s == slot::next ? slot::previous : slot::next);
  remove_entry(other);
  check_call(::renameat2(AT_FDCWD, path(s).c_str(), AT_FDCWD, root_.c_str(), RENAME_EXCHANGE) == 0, "replace", root_);
  unwrap(storage::files::move(path(s), other, storage::files::durability::power_failure));
}

} // namespace troupe::actors::cluster
