#include "tools/image/image.hpp"
#include "actors/runtime/cri/image_calls.hpp"
#include "actors/runtime/embedded/work_directory.hpp"
#include "actors/runtime/images/image_store.hpp"
#include "actors/runtime/interface/files.hpp"
#include "actors/runtime/interface/messages.hpp"
#include "actors/runtime/interface/registry_settings.hpp"
#include "net/certificates/files.hpp"
#include "net/process/process.hpp"
#include "policies/api/cli/table_output.hpp"
#include "policies/api/image_reference.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include "tools/local_cluster/rootless.hpp"
#include "tools/options/output.hpp"
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <ostream>
#include <set>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools::image {

namespace {

namespace cri = actors::cri;
using actors::runtime::image_info;
using actors::runtime::pull_request;
using actors::runtime::unpack_guard;

/// Where a node has its images.
class place {
public:
  virtual ~place() = default;
  virtual error_or<std::vector<std::string>> load(const std::string& path) = 0;
  virtual error_or<std::vector<image_info>> list() = 0;
  virtual error_or<image_info> pull(const pull_request& wanted) = 0;
  /// Returns false if the runtime cannot tag images.
  virtual error_or<bool> add_tag(const std::string& /*image*/, const std::string& /*tag*/) { return false; }
  virtual bool has(const std::string& name) = 0;
  virtual error_or<> remove(const std::string& name) = 0;
};

class own_place final : public place {
public:
  explicit own_place(const std::string& data_dir) : store_(data_dir + "/images") {}
  error_or<std::vector<std::string>> load(const std::string& path) override { return store_.load(path); }
  error_or<std::vector<image_info>> list() override {
    std::vector<image_info> out;
    for (auto& image : store_.list())
      out.push_back(image.info());
    return out;
  }
  error_or<image_info> pull(const pull_request& wanted) override {
    return store_.pull(wanted).map([](const auto& image) { return image.info(); });
  }
  error_or<bool> add_tag(const std::string& image, const std::string& tag) override {
    return store_.add_tag(image, tag).map([] { return true; });
  }
  bool has(const std::string& name) override { return store_.find(name).has_value(); }
  error_or<> remove(const std::string& name) override { return store_.remove(name); }

private:
  actors::runtime::image_store store_;
};

class runtime_place final : public place {
public:
  explicit runtime_place(std::string endpoint) : endpoint_(std::move(endpoint)), client_(endpoint_) {}
  error_or<std::vector<std::string>> load(const std::string& path) override {
    return cri::import_image(endpoint_, path);
  }
  error_or<std::vector<image_info>> list() override { return cri::list_images(client_); }
  error_or<image_info> pull(const pull_request& wanted) override {
    auto found = cri::pull_image(client_, wanted);
    if (!found) return tl::unexpected(found.error());
    if (!*found) return failure("the runtime does not list " + wanted.image + " after pulling it");
    return **found;
  }
  bool has(const std::string& name) override {
    auto found = cri::find_image(client_, name);
    return found && *found;
  }
  error_or<> remove(const std::string& name) override { return cri::remove_image(client_, name); }

private:
  std::string endpoint_;
  net::cri::client client_;
};

/// The images are in the data directory, unless the node uses an external container runtime.
std::unique_ptr<place> images_of(const std::string& data_dir) {
  auto node = api::parse_or_null(actors::runtime::files::read(data_dir + "/cluster.json").value_or("{}"));
  auto runtime = api::string_at(node, {"runtime"});
  if (runtime.starts_with("unix://")) return std::make_unique<runtime_place>(std::string(runtime));
  return std::make_unique<own_place>(data_dir);
}

/// Returns the exit status.
int report_error(std::ostream& err, const std::string& message) {
  err << "error: " << message << "\n";
  return 1;
}

constexpr const char* needs_root =
    "unpacking images needs root: run this command with sudo, or select a local cluster with --cluster";

std::string human_size(std::uint64_t bytes) {
  double n = static_cast<double>(bytes);
  for (auto* unit : {"B", "kB", "MB"}) {
    if (n < 1000) return fmt::format("{:.3g}{}", n, unit);
    n /= 1000;
  }
  return fmt::format("{:.3g}GB", n);
}

/// Copies standard input ("-") or a pipe to a file, which can be read several times and by containerd's `ctr`.
error_or<std::string> save_stream(const std::string& path, const std::string& file, unpack_guard& guard) {
  namespace files = actors::runtime::files;
  const net::process::fd from(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!from) return files::errno_failure("open");
  if (::isatty(from.number()))
    return failure("the input is a terminal; try: docker save IMAGE | troupe image load -");
  std::ofstream copy(file, std::ios::binary);
  std::vector<char> buffer(256 * 1024);
  ssize_t size = 0;
  unpack_guard::meter meter(guard);
  while (copy && (size = ::read(from.number(), buffer.data(), buffer.size())) > 0) {
    if (const auto counted = meter.add(static_cast<std::uint64_t>(size)); !counted) return failure(counted.error());
    copy.write(buffer.data(), size);
  }
  if (size < 0) return files::errno_failure("read");
  if (!copy.flush()) return files::errno_failure("write " + file);
  if (copy.tellp() == 0) return failure("the input is empty");
  return file;
}

/// Exports an image from Docker, or else from Podman.
error_or<std::string> save_from_engine(const std::string& name, const std::string& file) {
  std::string error = "there is no such file";
  for (const auto* engine : {"docker", "podman"}) {
    // `env` searches the PATH, and exits with 127 if the engine is not installed.
    const auto saved = net::process::run({.argv = {"env", std::string(engine), "save", "--output", file, "--", name},
                                          .env = net::process::whole_environment(),
                                          .limit = std::chrono::hours(1)});
    if (saved.ok()) return file;
    if (saved.code != 127) error += fmt::format("; {}: {}", engine, text::trim(saved.err));
  }
  return tl::unexpected(error);
}

/// Returns the path of an archive or layout for the source. It creates `scratch_file` if the source has none.
error_or<std::string> file_for(const std::string& source, const std::string& scratch_file, unpack_guard& guard) {
  std::error_code ignored;
  if (source == "-" || source == "/dev/stdin") return save_stream("-", scratch_file, guard);
  if (std::filesystem::is_other(source, ignored)) return save_stream(source, scratch_file, guard);
  const bool is_path = source.starts_with('/') || source.starts_with('.') || std::filesystem::exists(source, ignored);
  return is_path ? source : save_from_engine(source, scratch_file);
}

/// Only the unpacking runs in the user namespace, because Podman would take the user for root there.
error_or<std::vector<std::string>> load_without_root(const std::string& data_dir, const std::string& path) {
  const auto result = net::process::run(
      {.argv = net::process::command_line::trusted(
           local_cluster::in_new_user_namespace({"image", "load", "--data-dir", data_dir, "--", path})),
       .limit = std::chrono::hours(1)});
  if (!result.ok()) return tl::unexpected(text::replace_all(text::trim(result.err), "error: " + path + ": ", ""));
  std::vector<std::string> names;
  for (const auto line : text::split(text::trim(result.out), '\n'))
    names.emplace_back(line.substr(line.find(' ') + 1));
  return names;
}

/// Podman stores shop:1 as localhost/shop:1, but in a pod it means docker.io/library/shop:1. This adds the name that
/// the user typed. An archive has no such name, so a local cluster gets the name without "localhost/".
error_or<std::vector<std::string>> add_short_names(place& node, const std::vector<std::string>& loaded,
                                                   const std::string& source, bool is_local_cluster) {
  constexpr std::string_view podman_prefix = "localhost/";
  std::error_code ignored;
  const bool is_file = source == "-" || std::filesystem::exists(source, ignored);
  auto names = loaded;
  for (const auto& name : loaded) {
    std::string short_name;
    if (!is_file && (name.ends_with("/" + source) || name.ends_with(fmt::format("/{}:latest", source))))
      short_name = source;
    if (is_file && is_local_cluster && name.starts_with(podman_prefix)) short_name = name.substr(podman_prefix.size());
    const auto reference = policies::oci::parse_reference(short_name);
    if (!reference || std::ranges::count(names, reference->text()) > 0) continue;
    const auto added = node.add_tag(name, reference->text());
    if (!added) return tl::unexpected(added.error());
    if (*added) names.push_back(reference->text());
  }
  return names;
}

/// Lists each image once, with its names on all nodes.
error_or<std::vector<image_info>> list_on_all(const std::vector<std::string>& data_dirs) {
  std::vector<image_info> out;
  for (const auto& data_dir : data_dirs) {
    if (::access((data_dir + "/images/index.json").c_str(), R_OK) != 0 && errno == EACCES)
      return tl::unexpected(data_dir + ": permission denied");
    const auto images = images_of(data_dir)->list();
    if (!images) return tl::unexpected(images.error());
    for (const auto& image : *images) {
      const auto known = std::ranges::find(out, image.id, &image_info::id);
      auto& merged = known == out.end() ? out.emplace_back(image) : *known;
      for (const auto names : {&image_info::tags, &image_info::digests})
        for (const auto& name : image.*names)
          if (std::ranges::count(merged.*names, name) == 0) (merged.*names).push_back(name);
    }
  }
  return out;
}

/// Returns a record of the archive's version and images. `last` is the record from the previous start, or null.
error_or<api::json::object> import_archive(place& to, const std::string& path, const api::json::object* last) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return actors::runtime::files::errno_failure("read");
  if (!S_ISREG(status.st_mode)) return failure("not a regular file");
  const auto version = fmt::format("{} {}.{}", status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
  const auto is_present = [&](const auto& name) { return name.is_string() && to.has(std::string(name.get_string())); };
  const auto* images = last ? api::array_at(*last, {"images"}) : nullptr;
  if (images && api::string_at(*last, {"version"}) == version && std::ranges::all_of(*images, is_present)) return *last;
  spdlog::info("images: importing file=\"{}\" bytes={}", path, status.st_size);
  return to.load(path).map([&](const std::vector<std::string>& names) {
    return api::json::object{{"version", version}, {"images", api::json::value_from(names)}};
  });
}

} // namespace

std::vector<std::string> import_archives(const std::string& data_dir) {
  std::error_code error;
  std::set<std::filesystem::path> archives;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir + "/import", error))
    if (!entry.path().filename().string().starts_with('.')) archives.insert(entry.path());
  if (archives.empty()) return {};
  const auto record_file = data_dir + "/image-imports.json";
  boost::system::error_code damaged; // The archives are then loaded again.
  const auto previous = api::json::parse(actors::runtime::files::read(record_file).value_or("{}"), damaged);
  const auto there = images_of(data_dir);
  api::json::object record;
  std::vector<std::string> errors;
  for (const auto& path : archives) {
    const auto name = path.filename().string();
    if (auto imported = import_archive(*there, path, api::object_at(previous, {name}))) {
      record[name] = std::move(*imported);
    } else {
      errors.push_back(fmt::format("cannot import {}: {}", path.string(), imported.error()));
      spdlog::warn("images: import_failed error=\"{}\"", errors.back());
    }
  }
  if (api::json::value(record) != previous)
    if (const auto saved = net::certificates::save_private(record_file, api::json::serialize(record)); !saved)
      errors.push_back("imported images are not protected from garbage collection: " + saved.error().message());
  return errors;
}

int load(const std::vector<std::string>& data_dirs, bool is_local_cluster, const std::vector<std::string>& sources,
         std::ostream& out, std::ostream& err) {
  const bool is_root = ::geteuid() == 0;
  if (!is_root && !is_local_cluster) return report_error(err, needs_root);
  int code = 0;
  for (const auto& source : sources) {
    const actors::runtime::work_directory work(data_dirs.at(0) + "/images");
    unpack_guard guard(data_dirs.at(0) + "/images");
    const auto file = file_for(source, work.path() + "/input", guard);
    error_or<std::vector<std::string>> names;
    for (const auto& data_dir : data_dirs)
      if (names)
        names = file.and_then([&](const std::string& path) {
          const auto node = images_of(data_dir);
          const auto loaded = is_root ? node->load(path) : load_without_root(data_dir, path);
          return loaded ? add_short_names(*node, *loaded, source, is_local_cluster) : loaded;
        });
    if (!names) code = report_error(err, source + ": " + names.error().message());
    for (auto& n : names.value_or(std::vector<std::string>())) out << "loaded " << n << "\n";
  }
  return code;
}

int list(const std::vector<std::string>& data_dirs, const std::string& format, std::ostream& out, std::ostream& err) {
  auto found = list_on_all(data_dirs);
  if (!found) return report_error(err, found.error().message());
  if (is_document(format)) {
    api::json::array all;
    for (auto& i : *found)
      all.push_back({{"id", i.id},
                     {"tags", api::json::value_from(i.tags)},
                     {"digests", api::json::value_from(i.digests)},
                     {"sizeBytes", i.size_bytes}});
    out << document_text(all, format);
    return 0;
  }
  std::string rows = "IMAGE\tTAG\tIMAGE ID     \tSIZE\n";
  for (auto& i : *found) {
    const auto add_row = [&](const std::string& name, const std::string& tag) {
      rows += fmt::format("{}\t{}\t{}\t{}\n", name, tag, i.id.substr(7, 13), human_size(i.size_bytes));
    };
    for (auto& t : i.tags) add_row(t.substr(0, t.rfind(':')), t.substr(t.rfind(':') + 1));
    if (i.tags.empty())
      add_row(i.digests.empty() ? "<none>" : i.digests[0].substr(0, i.digests[0].find('@')), "<none>");
  }
  out << policies::kubectl::tab_writer{}.aligned(rows);
  return 0;
}

int pull(const std::vector<std::string>& data_dirs, const std::string& name, const std::string& user,
         const std::string& password, std::ostream& out, std::ostream& err) {
  if (::geteuid() != 0) return report_error(err, needs_root);
  error_or<image_info> image;
  for (const auto& data_dir : data_dirs) {
    pull_request request{.image = name};
    const actors::runtime::registry_settings registries(data_dir);
    auto of_node = registries.read_logins();
    if (const auto reference = policies::oci::parse_reference(name); reference && user.empty())
      registries.add_provider_logins(reference->name(), of_node);
    for (const auto& [file, error] : of_node.errors)
      err << fmt::format("Warning: {}: {}\n", file, error);
    if (!user.empty())
      request.secrets.push_back({user, password});
    else
      for (const auto& login : policies::oci::logins_for(of_node.logins, name))
        request.secrets.push_back({login.user, login.password});
    image = images_of(data_dir)->pull(request);
    if (!image) return report_error(err, image.error().message());
  }
  out << "pulled " << (image->digests.empty() ? image->id : image->digests[0]) << "\n";
  return 0;
}

int remove(const std::vector<std::string>& data_dirs, const std::vector<std::string>& names, std::ostream& out,
           std::ostream& err) {
  if (::geteuid() != 0) return report_error(err, needs_root);
  int code = 0;
  for (const auto& name : names) {
    bool exists = false;
    error_or<> removed;
    for (const auto& data_dir : data_dirs)
      if (const auto node = images_of(data_dir); removed && node->has(name)) {
        exists = true;
        removed = node->remove(name);
      }
    if (exists && removed)
      out << "removed " << name << "\n";
    else
      code = report_error(err, exists ? fmt::format("{}: {}", name, removed.error()) : "no such image: " + name);
  }
  return code;
}

} // namespace troupe::tools::image
