#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/cri/messages.hpp"
#include "net/process/process.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace troupe::actors::cri {

using runtime::image_info;

namespace {

tl::unexpected<troupe::error> failed(const net::cri::failure& f) { return failure(error_text(f.status, f.message)); }

} // namespace

error_or<std::optional<image_info>> find_image(net::cri::client& client, const std::string& name) {
  v1::ImageStatusRequest r;
  r.mutable_image()->set_image(name);
  auto found = client.call(r);
  if (!found) return failed(found.error());
  return found->has_image() ? std::optional(image_of(found->image())) : std::nullopt;
}

error_or<std::optional<image_info>> pull_image(net::cri::client& client, const runtime::pull_request& wanted,
                                               const std::stop_token& stop) {
  v1::PullImageRequest r;
  r.mutable_image()->set_image(wanted.image);
  auto attempt = [&]() -> error_or<std::optional<image_info>> {
    auto done = client.call(r, stop);
    if (!done) return failed(done.error());
    return find_image(client, done->image_ref());
  };
  for (std::size_t i = 0; i < wanted.secrets.size(); ++i) {
    r.mutable_auth()->set_username(wanted.secrets[i].user);
    r.mutable_auth()->set_password(wanted.secrets[i].password);
    r.mutable_auth()->set_identity_token(wanted.secrets[i].user.empty() ? wanted.secrets[i].password : std::string());
    auto done = attempt();
    if (!done) continue;
    if (auto& image = *done) image->opened_by = static_cast<std::int32_t>(i);
    return done;
  }
  r.clear_auth();
  return attempt();
}

error_or<image_list> list_images(net::cri::client& client) {
  auto found = client.call(v1::ListImagesRequest{});
  if (!found) return failed(found.error());
  image_list out;
  for (auto& image : found->images())
    out.push_back(image_of(image));
  return out;
}

error_or<> remove_image(net::cri::client& client, const std::string& name) {
  v1::RemoveImageRequest r;
  r.mutable_image()->set_image(name);
  if (auto done = client.call(r); !done && !done.error().is(net::cri::code::not_found)) return failed(done.error());
  return {};
}

error_or<runtime::disk_usage> usage_of_images(net::cri::client& client) {
  auto found = client.call(v1::ImageFsInfoRequest{});
  if (!found) return failed(found.error());
  runtime::disk_usage out;
  if (found->image_filesystems().empty()) return out;
  auto& images = found->image_filesystems(0);
  out.path = images.fs_id().mountpoint();
  out.used_bytes = images.used_bytes().value();
  out.used_inodes = images.inodes_used().value();
  struct statvfs s{};
  if (::statvfs(out.path.c_str(), &s) != 0) return out;
  out.capacity_bytes = s.f_blocks * s.f_frsize;
  out.available_bytes = s.f_bavail * s.f_frsize;
  out.capacity_inodes = s.f_files;
  out.available_inodes = s.f_favail;
  return out;
}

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
