#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Small files of the runtime's state. All calls block for the disk.
namespace troupe::actors::runtime::files {

[[nodiscard]] std::optional<std::string> read(const std::string& path, std::size_t limit = 64 * 1024 * 1024);
/// Atomically replaces a file that is rebuilt after a boot. A power failure can leave it empty.
[[nodiscard]] error_or<> write(const std::string& path, std::string_view content, unsigned mode = 0600);
/// Atomically replaces a private file that the next boot needs, and creates its directory.
[[nodiscard]] error_or<> write_durably(const std::string& path, std::string_view content);
/// Writes to an existing control file in one call.
[[nodiscard]] error_or<> put(const std::string& path, std::string_view content);
/// What is missing of the path is made with that mode, whatever the umask.
[[nodiscard]] error_or<> make_directories(const std::string& path, unsigned mode = 0755);
/// Names in a directory, without "." and "..", sorted; empty if it is not there.
[[nodiscard]] std::vector<std::string> names(const std::string& path);
[[nodiscard]] bool exists(const std::string& path);
/// Seconds and microseconds of the last change, in microseconds since 1970; 0 if it is not there.
[[nodiscard]] std::int64_t modified_us(const std::string& path);

/// Opens a file below `root` as a process would whose root directory it is: links and ".." do not lead out.
[[nodiscard]] net::process::fd open_in_root(const std::string& root, const std::string& path, int flags);
/// At most `limit` bytes of a file below `root`; empty if it is not there or not a regular file.
[[nodiscard]] std::string read_in_root(const std::string& root, const std::string& path, std::size_t limit);

/// Whether bytes lie in a pipe, socket or terminal that a read would give at once.
[[nodiscard]] bool has_bytes(int descriptor);

/// Has the message "what: description of errno".
[[nodiscard]] tl::unexpected<troupe::error> errno_failure(std::string_view what);

} // namespace troupe::actors::runtime::files
