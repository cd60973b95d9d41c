#include "actors/process/admin_kubeconfig.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "net/certificates/files.hpp"
#include "net/process/fd.hpp"
#include "net/user_files/text_file.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/yaml_writer.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/text/base64.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <functional>
#include <optional>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;
namespace json = api::json;
using kubeconfig_edit = std::function<void(json::object&)>;

/// Holds the path of the last --kubeconfig file.
constexpr std::string_view merged_path_file = "/kubeconfig.path";

json::object* find_entry(json::object& kubeconfig, std::string_view section, const std::string& name) {
  auto* list = kubeconfig.if_contains(section);
  if (list == nullptr || !list->is_array()) return nullptr;
  for (auto& entry : list->get_array())
    if (entry.is_object() && api::string_at(entry, {"name"}) == name) return &entry.get_object();
  return nullptr;
}

json::object& find_or_add_entry(json::object& kubeconfig, std::string_view section, const std::string& name) {
  if (auto* found = find_entry(kubeconfig, section, name)) return *found;
  auto& list = kubeconfig[section];
  if (!list.is_array()) list.emplace_array();
  return list.get_array().emplace_back(json::object{{"name", name}}).get_object();
}

void erase_entry(json::object& kubeconfig, std::string_view section, const std::string& name) {
  if (find_entry(kubeconfig, section, name) == nullptr) return;
  auto& list = kubeconfig[section].get_array();
  list.erase(std::ranges::find_if(list, [&](auto& entry) { return api::string_at(entry, {"name"}) == name; }));
}

bool has_authority(json::object& kubeconfig, const std::string& name, const std::string& authority_pem) {
  const auto* cluster = find_entry(kubeconfig, "clusters", name);
  if (cluster == nullptr) return false;
  const auto trusted = text::decode_base64(api::string_at(*cluster, {"cluster", "certificate-authority-data"}));
  return trusted && policies::trust::bundles_overlap(*trusted, authority_pem);
}

/// Removes the cluster and the context with this name, unless they belong to another CA.
void remove_server(json::object& kubeconfig, const std::string& name, const std::string& authority_pem) {
  if (!has_authority(kubeconfig, name, authority_pem)) return;
  erase_entry(kubeconfig, "clusters", name);
  erase_entry(kubeconfig, "contexts", name);
  if (api::string_at(kubeconfig, {"current-context"}) == name) kubeconfig.erase("current-context");
}

/// The name that the cluster has in this kubeconfig, or would get.
std::string entry_name(json::object& kubeconfig, const std::string& cluster_id, const std::string& authority_pem,
                       const std::string& plain) {
  std::string unique = plain + "-" + cluster_id.substr(0, 8);
  if (find_entry(kubeconfig, "clusters", unique) != nullptr) return unique;
  if (find_entry(kubeconfig, "clusters", plain))
    return has_authority(kubeconfig, plain, authority_pem) ? plain : unique;
  return find_entry(kubeconfig, "contexts", plain) || find_entry(kubeconfig, "users", plain + "-admin") ? unique
                                                                                                        : plain;
}

/// The lock file that kubectl and kind create while they change a kubeconfig.
class kubeconfig_lock {
public:
  explicit kubeconfig_lock(const std::string& file) : path_(file + ".lock") {
    // Writers hold the lock for milliseconds. A lock that outlasts the wait is stale and must not block the node.
    await_lock_file(path_, std::chrono::seconds(2), [this] {
      const net::process::fd created(::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
      return created || errno != EEXIST;
    });
  }
  kubeconfig_lock(const kubeconfig_lock&) = delete;
  kubeconfig_lock& operator=(const kubeconfig_lock&) = delete;
  ~kubeconfig_lock() { ::unlink(path_.c_str()); }

private:
  std::string path_;
};

error_or<json::object> read_kubeconfig_file(const std::string& file) {
  std::error_code error;
  if (!fs::exists(file, error) && !error) return json::object();
  if (error) return failure(fmt::format("cannot read {}: {}", file, error.message()));
  if (!fs::is_regular_file(file, error)) return tl::make_unexpected(file + " is not a regular file");
  const auto bytes = net::user_files::read_bytes(file, 64 << 20);
  if (!bytes) return tl::make_unexpected(bytes.error());
  const auto parsed = policies::documents::document::read(*bytes);
  if (!parsed) return tl::make_unexpected(parsed.error().text(file));
  if (parsed->value().is_null()) return json::object();
  const auto* root = parsed->value().if_object();
  const auto has_invalid_list = [&](std::string_view section) {
    const auto* list = root->if_contains(section);
    return list != nullptr && !list->is_null() && !list->is_array();
  };
  if (root == nullptr || (root->contains("kind") && api::string_at(*root, {"kind"}) != "Config") ||
      has_invalid_list("clusters") || has_invalid_list("contexts") || has_invalid_list("users"))
    return tl::make_unexpected(file + " is not a kubeconfig");
  return *root;
}

/// A kubeconfig in a user's own directory must stay readable by that user when root writes it. In a shared directory
/// such as /tmp, the owner of an existing file gets no credentials.
std::optional<struct stat> owner_to_keep(const fs::path& file) {
  struct stat directory{}, existing{};
  if (::geteuid() != 0 || ::stat(file.parent_path().c_str(), &directory) != 0) return std::nullopt;
  if (::stat(file.c_str(), &existing) == 0)
    return existing.st_uid == directory.st_uid ? std::optional(existing) : std::nullopt;
  const char* sudo_user = std::getenv("SUDO_UID");
  return sudo_user != nullptr && std::to_string(directory.st_uid) == sudo_user ? std::optional(directory)
                                                                               : std::nullopt;
}

error_or<> replace_kubeconfig_file(const std::string& file, const json::object& content) {
  storage::files::options options{.concurrent_writers = true};
  if (const auto owner = owner_to_keep(file)) options.owner = storage::files::ownership{owner->st_uid, owner->st_gid};
  return storage::files::with_message(storage::files::replace(file, policies::documents::write_yaml(content),
                                                              storage::files::durability::power_failure, options));
}

/// Whether the file parses, and its current context names a cluster and a user that exist. A missing file passes.
bool is_valid_kubeconfig(const std::string& file) {
  auto content = read_kubeconfig_file(file);
  if (!content) return false;
  const std::string current(api::string_at(*content, {"current-context"}));
  if (current.empty()) return true;
  const auto* context = find_entry(*content, "contexts", current);
  const auto resolves = [&](std::string_view field, std::string_view section) {
    return find_entry(*content, section, std::string(api::string_at(*context, {"context", field}))) != nullptr;
  };
  return context != nullptr && resolves("cluster", "clusters") && resolves("user", "users");
}

/// A new ~/.kube belongs to the user who ran sudo.
void create_kubeconfig_directory(const fs::path& directory) {
  const auto owner = owner_to_keep(directory);
  std::error_code error;
  if (!fs::create_directories(directory, error) || !owner) return;
  const net::process::fd created(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  [[maybe_unused]] const auto changed = ::fchown(created.number(), owner->st_uid, owner->st_gid);
}

error_or<> edit_kubeconfig_file(const std::string& path, const kubeconfig_edit& edit) {
  create_kubeconfig_directory(fs::path(path).parent_path());
  std::error_code error;
  const kubeconfig_lock lock(path);
  const auto file = fs::weakly_canonical(path, error).string(); // A symbolic link stays a link.
  if (error) return failure(fmt::format("{}: {}", path, error.message()));
  const auto before = read_kubeconfig_file(file);
  if (!before) return tl::make_unexpected(before.error());
  auto after = *before;
  edit(after);
  if (after == *before) return {};
  return replace_kubeconfig_file(file, after);
}

} // namespace

merged_context merge_admin(json::object& kubeconfig, const admin_access& admin) {
  const auto name = entry_name(kubeconfig, admin.cluster_id, admin.authority_pem, admin.preferred_name),
             user = name + "-admin";
  const bool is_new = find_entry(kubeconfig, "contexts", name) == nullptr;
  kubeconfig["apiVersion"] = "v1";
  kubeconfig["kind"] = "Config";
  const auto add_server = [&](const std::string& entry, const std::string& url) {
    find_or_add_entry(kubeconfig, "clusters", entry)["cluster"] =
        json::object{{"certificate-authority-data", text::encode_base64(admin.authority_pem)}, {"server", url}};
    // An existing context keeps the namespace and the user that were chosen for it.
    if (find_entry(kubeconfig, "contexts", entry) == nullptr)
      find_or_add_entry(kubeconfig, "contexts", entry)["context"] = json::object{{"cluster", entry}, {"user", user}};
  };
  add_server(name, admin.server_url);
  const auto vip_name = name + "-vip";
  if (admin.vip_url.empty())
    remove_server(kubeconfig, vip_name, admin.authority_pem);
  else if (has_authority(kubeconfig, vip_name, admin.authority_pem) || !find_entry(kubeconfig, "clusters", vip_name))
    add_server(vip_name, admin.vip_url);
  if (is_new || api::string_at(kubeconfig, {"current-context"}).empty()) kubeconfig["current-context"] = name;
  find_or_add_entry(kubeconfig, "users", user)["user"] =
      json::object{{"client-certificate-data", text::encode_base64(admin.certificate_pem)},
                   {"client-key-data", text::encode_base64(admin.key_pem)}};
  return {name, api::string_at(kubeconfig, {"current-context"}) == name};
}

void remove_admin(json::object& kubeconfig, const std::string& cluster_id, const std::string& authority_pem,
                  const std::string& preferred_name) {
  const auto name = entry_name(kubeconfig, cluster_id, authority_pem, preferred_name);
  remove_server(kubeconfig, name + "-vip", authority_pem);
  erase_entry(kubeconfig, "clusters", name);
  erase_entry(kubeconfig, "contexts", name);
  erase_entry(kubeconfig, "users", name + "-admin");
  if (api::string_at(kubeconfig, {"current-context"}) == name) kubeconfig.erase("current-context");
}

error_or<> prepare_kubeconfig(const std::string& file) {
  if (const auto content = read_kubeconfig_file(file); !content) return tl::make_unexpected(content.error());
  std::error_code error;
  const auto directory = fs::absolute(file, error).parent_path();
  create_kubeconfig_directory(directory);
  if (fs::exists(file, error) || ::access((directory / ".").c_str(), W_OK) == 0) return {};
  return failure(fmt::format("cannot create {}: {}", file, std::strerror(errno)));
}

error_or<merged_context> write_kubeconfigs(const std::string& data_dir, const std::string& extra_file,
                                           const admin_access& admin) {
  merged_context context;
  const auto merge = [&](json::object& kubeconfig) { context = merge_admin(kubeconfig, admin); };
  const auto own_file = data_dir + "/kubeconfig";
  std::error_code error;
  // The node owns this file, so a damaged copy must not prevent a start.
  if (!is_valid_kubeconfig(own_file)) {
    const auto moved = storage::files::move(own_file, own_file + ".invalid", storage::files::durability::power_failure);
    if (!moved) return tl::make_unexpected(moved.error().message);
    fmt::print(stderr, "troupe: warning: {0} is invalid, and was moved to {0}.invalid\n", own_file);
  }
  if (auto written = edit_kubeconfig_file(own_file, merge); !written) return tl::make_unexpected(written.error());
  if (extra_file.empty()) return context;
  const auto path = fs::absolute(extra_file, error).string();
  if (auto written = edit_kubeconfig_file(path, merge); !written)
    return failure("cannot update --kubeconfig", written.error());
  if (const auto saved = net::certificates::save_private(data_dir + std::string(merged_path_file), path); !saved)
    fmt::print(stderr, "troupe: warning: a purge will leave the context in {}: {}\n", path, saved.error().message());
  return context;
}

error_or<> remove_from_kubeconfig(const std::string& data_dir, const std::string& cluster_id) {
  return remove_from_kubeconfig(
      data_dir, {.cluster_id = cluster_id, .authority_pem = net::user_files::read_or_empty(data_dir + "/pki/ca.crt")});
}

error_or<> remove_from_kubeconfig(const std::string& data_dir, const admin_access& admin) {
  const auto path = net::user_files::read_bytes(data_dir + std::string(merged_path_file));
  std::error_code error;
  if (!path || admin.authority_pem.empty() || !fs::exists(*path, error)) return {};
  return edit_kubeconfig_file(*path, [&](json::object& kubeconfig) {
    remove_admin(kubeconfig, admin.cluster_id, admin.authority_pem, admin.preferred_name);
  });
}

} // namespace troupe::actors::cluster
