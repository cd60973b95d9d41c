#include "actors/runtime/cri/image_import.hpp"
#include "net/process/process.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::actors::cri {

namespace fs = std::filesystem;
namespace process = net::process;

namespace {

constexpr std::chrono::minutes limit{10};

/// A layout in a directory becomes an archive, which is all that the program reads.
error_or<std::string> archive_of(const std::string& directory) {
  auto out = fmt::format("{}/troupe-image-{}.tar", fs::temp_directory_path().string(), ::getpid());
  auto done = process::run({.argv = {"tar", "-C", directory, "-cf", out, "."}, .limit = limit});
  if (!done.ok()) return failure("tar: " + done.err);
  return out;
}

} // namespace

std::vector<std::string> imported_names(std::string_view output) {
  constexpr std::string_view before = "unpacking ", behind = " (sha256:";
  std::vector<std::string> out;
  for (std::size_t at = 0; (at = output.find(before, at)) != std::string_view::npos;) {
    at += before.size();
    auto end = output.find(behind, at);
    if (end == std::string_view::npos) break;
    out.emplace_back(output.substr(at, end - at));
    at = end;
  }
  return out;
}

error_or<std::vector<std::string>> import_image(const std::string& endpoint, const std::string& path) {
  constexpr std::string_view scheme = "unix://";
  auto socket = endpoint.starts_with(scheme) ? endpoint.substr(scheme.size()) : endpoint;
  if (process::find_program("ctr").empty())
    return failure("loading images from files requires containerd's ctr command, which is not "
                   "installed; push the image to a registry instead");
  std::error_code error;
  const bool packed = fs::is_directory(path, error);
  auto file = packed ? archive_of(path) : path;
  if (!file) return tl::unexpected(file.error());
  auto done = process::run(
      {.argv = {"ctr", "--address", socket, "--namespace", "k8s.io", "images", "import", *file}, .limit = limit});
  if (packed) fs::remove(*file, error);
  if (!done.ok()) return tl::unexpected(done.err.empty() ? "ctr could not import " + path : done.err);
  return imported_names(done.out);
}

} // namespace troupe::actors::cri
