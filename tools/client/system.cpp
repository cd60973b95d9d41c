#include "tools/client/system.hpp"
#include "net/owned/directory.hpp"
#include "net/process/process.hpp"
#include "policies/api/cli/table_output.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <poll.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools::kubectl {

namespace fs = std::filesystem;

bool contains(std::initializer_list<std::string_view> all, std::string_view one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

bool write_all(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto written = ::write(descriptor, bytes.data(), bytes.size());
    pollfd room{descriptor, POLLOUT, 0};
    if (written >= 0)
      bytes.remove_prefix(static_cast<std::size_t>(written));
    else if (errno == EAGAIN)
      ::poll(&room, 1, -1);
    else if (errno != EINTR)
      return false;
  }
  return true;
}

void write_out(std::string_view text) {
  if (!write_all(STDOUT_FILENO, text)) fail("write /dev/stdout: {}", lower(std::strerror(errno)));
}

void write_err(std::string_view text) { write_all(STDERR_FILENO, text); }

bool shows_colours(int descriptor) {
  return isatty(descriptor) != 0 && environment("NO_COLOR").empty() && environment("TERM") != "dumb";
}

void write_table(const std::string& aligned) {
  write_out(shows_colours(STDOUT_FILENO) ? coloured_table(aligned) : aligned);
}

std::string environment(const char* name) {
  const auto* value = std::getenv(name);
  return value != nullptr ? value : "";
}

api::time_point now() { return std::chrono::time_point_cast<api::duration>(std::chrono::system_clock::now()); }

deadline in(std::chrono::milliseconds time) {
  return time <= 0ms || time > 24h * 3650 ? never : std::chrono::steady_clock::now() + time;
}

std::string random_bytes(std::size_t count) {
  std::string out(count, '\0');
  if (getrandom(out.data(), count, 0) != static_cast<ssize_t>(count)) fail("getrandom: {}", std::strerror(errno));
  return out;
}

std::string random_suffix() {
  constexpr std::string_view letters = "bcdfghjklmnpqrstvwxz2456789";
  auto out = random_bytes(5);
  for (auto& c : out)
    c = letters[static_cast<unsigned char>(c) % letters.size()];
  return out;
}

std::string read_all(int descriptor) {
  std::string out;
  for (char buffer[65536];;) {
    const auto got = ::read(descriptor, buffer, sizeof buffer);
    if (got == 0) return out;
    if (got > 0)
      out.append(buffer, static_cast<std::size_t>(got));
    else if (errno != EINTR)
      fail("read: {}", lower(std::strerror(errno)));
  }
}

std::string read_file(const std::string& path) {
  const net::process::fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.number() < 0) fail("open {}: {}", path, lower(std::strerror(errno)));
  return read_all(file.number());
}

bool path_exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

bool is_folder(const std::string& path) {
  std::error_code error;
  return fs::is_directory(path, error);
}

words folder_entries(const std::string& path) {
  words out;
  for (const auto& each : fs::directory_iterator(path))
    out.push_back(each.path().lexically_normal());
  std::sort(out.begin(), out.end());
  return out;
}

void write_file(const std::string& path, std::string_view bytes) {
  std::error_code error;
  const auto target = fs::weakly_canonical(fs::absolute(path), error); // A link stays one.
  if (fs::exists(target, error) && !fs::is_regular_file(target, error)) fail("{} is not a regular file", path);
  if (::access(target.c_str(), W_OK) != 0 && errno == EACCES) fail("write {}: permission denied", path);
  storage::files::options options{.parent_mode = 0777, .concurrent_writers = true};
  // Keep the owner and the mode, so that `sudo kubectl config` does not lock users out of their kubeconfig.
  if (struct stat old{}; ::stat(target.c_str(), &old) == 0) {
    options.owner = storage::files::ownership{old.st_uid, old.st_gid};
    options.mode = old.st_mode & 0777;
  }
  if (const auto done = storage::files::replace(target, bytes, storage::files::durability::power_failure, options);
      !done)
    fail("write {}: {}", path, lower(std::strerror(done.error().number)));
}

scratch_folder::scratch_folder(const std::string& prefix) : path(fs::temp_directory_path() / (prefix + "XXXXXX")) {
  if (mkdtemp(path.data()) == nullptr) fail("mkdir {}: {}", path, lower(std::strerror(errno)));
}

scratch_folder::~scratch_folder() {
  if (!keep) (void)net::owned::directory(path).remove_self();
}

std::string look_path(const std::string& name) {
  const auto executable = [](const std::string& path) { return ::access(path.c_str(), X_OK) == 0 && !is_folder(path); };
  if (has(name, "/")) return executable(name) ? name : "";
  for (const auto& directory : split(environment("PATH"), ':'))
    if (const auto path = fs::path(directory) / name; !directory.empty() && executable(path)) return path;
  return {};
}

void write_log(std::string_view line) {
  const auto time = std::chrono::system_clock::now().time_since_epoch();
  const std::time_t seconds = time / 1s;
  std::tm local{};
  localtime_r(&seconds, &local);
  remark("I{:02}{:02} {:02}:{:02}:{:02}.{:06} {:7} kubectl] {}\n", local.tm_mon + 1, local.tm_mday, local.tm_hour,
         local.tm_min, local.tm_sec, time % 1s / 1us, getpid(), printable(line));
}

int run_program(const words& line, const words& more_environment, std::string* output, bool with_input) {
  net::process::launch what{.argv = net::process::command_line::trusted(line), .env = more_environment};
  // `start` searches only the system's directories, but users expect their own PATH to apply.
  if (!has(line.front(), "/")) what.argv.set_program(or_else(look_path(line.front()), line.front()));
  for (char** each = environ; *each != nullptr; ++each) {
    const auto name = cut(*each, "=").first + "=";
    if (std::none_of(more_environment.begin(), more_environment.end(),
                     [&](auto& own) { return own.starts_with(name); }))
      what.env.emplace_back(*each);
  }
  int ends[2] = {-1, -1};
  if (output != nullptr && pipe2(ends, O_CLOEXEC) != 0) fail("pipe: {}", std::strerror(errno));
  const net::process::fd reading(ends[0]);
  net::process::fd writing(ends[1]);
  what.files = {{output != nullptr ? ends[1] : STDOUT_FILENO, STDOUT_FILENO}, {STDERR_FILENO, STDERR_FILENO}};
  if (with_input) what.files.push_back({STDIN_FILENO, STDIN_FILENO});
  const auto child = net::process::start(what);
  if (!child) fail("cannot run {}: {}", line.front(), child.error().message());
  writing = net::process::fd();
  if (output != nullptr) *output = read_all(reading.number());
  return net::process::reap(*child);
}

} // namespace troupe::tools::kubectl
