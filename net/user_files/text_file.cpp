#include "net/user_files/text_file.hpp"
#include "net/process/fd.hpp"
#include "policies/api/documents/encoding.hpp"
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::net::user_files {

namespace {

template <class Decode> error_or<std::string> read_as(const std::string& path, Decode decode) {
  auto bytes = read_bytes(path);
  if (!bytes) return bytes;
  auto out = decode(*bytes);
  if (!out) return tl::make_unexpected(out.error().text(path));
  return std::move(*out);
}

} // namespace

error_or<std::string> read_bytes(const std::string& path, std::size_t most) {
  auto failed = [&] { return failure(error::from_errno(path, errno)); };
  const net::process::fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return failed();
  std::string out;
  char piece[64 << 10];
  ssize_t n = 0;
  while (out.size() <= most && ((n = ::read(file.number(), piece, sizeof piece)) > 0 || (n < 0 && errno == EINTR)))
    if (n > 0) out.append(piece, static_cast<std::size_t>(n));
  if (n < 0) return failed();
  if (out.size() > most) return failure(fmt::format("{}: the file is larger than {} bytes", path, most));
  return out;
}

std::string read_or_empty(const std::string& path, std::size_t most) {
  auto all = read_bytes(path, std::string::npos).value_or("");
  return all.size() > most ? all.substr(all.size() - most) : all;
}

error_or<std::string> read_text(const std::string& path) { return read_as(path, policies::documents::to_utf8); }

error_or<std::string> read_word(const std::string& path) { return read_as(path, policies::documents::to_word); }

error_or<std::string> read_pem(const std::string& path) {
  auto bytes = read_bytes(path);
  if (!bytes) return bytes;
  auto text = policies::documents::to_utf8(*bytes);
  return text ? std::move(*text) : std::move(*bytes);
}

} // namespace troupe::net::user_files
