#include "actors/runtime/interface/registry_settings.hpp"
#include "actors/runtime/interface/credential_providers.hpp"
#include "actors/runtime/interface/files.hpp"
#include "policies/api/documents/encoding.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>

namespace troupe::actors::runtime {

std::string registry_settings::stored_path(std::string_view setting) const {
  return fmt::format("{}/stored-settings/{}", data_dir_, setting);
}

std::string registry_settings::record_path(std::string_view setting) const {
  return fmt::format("{}/images/{}.path", data_dir_, setting);
}

error_or<> registry_settings::record(std::string_view setting, const std::string& path) const {
  const auto file = record_path(setting);
  if (!path.empty() && path != stored_path(setting)) {
    const auto absolute = std::filesystem::absolute(path).string();
    return files::read(file) == absolute ? error_or<>() : files::write_durably(file, absolute);
  }
  if (!files::exists(file) || ::unlink(file.c_str()) == 0) return {};
  return failure(fmt::format("remove {}: {}", file, std::generic_category().message(errno)));
}

error_or<std::string> registry_settings::path_of(std::string_view setting) const {
  const auto file = record_path(setting);
  if (!files::exists(file)) return stored_path(setting);
  auto path = files::read(file).value_or("");
  if (!path.starts_with('/')) return tl::unexpected(file + " is unreadable or damaged; 'troupe restart' rewrites it");
  return path;
}

void registry_settings::add_provider_logins(const std::string& image, node_logins& to) const {
  const auto file = path_of(providers_file);
  if (file == stored_path(providers_file) && !files::exists(*file)) return;
  auto providers = file.and_then([&](const std::string& config) {
    return path_of(providers_dir).and_then([&](const std::string& binaries) {
      return credential_providers::load(config, binaries);
    });
  });
  if (providers)
    providers->add_logins(image, {}, to);
  else
    to.errors[std::string(providers_file)] = providers.error().message();
}

node_logins registry_settings::read_logins(const std::string& auth_path) const {
  using policies::oci::login_file;
  node_logins out;
  const auto add = [&](const std::string& path, login_file form, bool required) {
    if (!required && !files::exists(path)) return;
    auto content = files::read(path);
    if (content) content = policies::documents::to_utf8(*content).value_or(*content);
    if (!content)
      out.errors[path] = "it cannot be read";
    else if (const auto valid = policies::oci::check_login_file(*content, form); !valid)
      out.errors[path] = valid.error().message();
    for (auto& login : policies::oci::parse_logins(content.value_or(""), form))
      out.logins.push_back(std::move(login));
  };
  const auto configured = auth_path.empty() ? path_of(auth_file) : auth_path;
  add(data_dir_ + "/config.json", login_file::config_json, false);
  if (configured)
    add(*configured, login_file::config_json, *configured != stored_path(auth_file));
  else
    out.errors[std::string(auth_file)] = configured.error().message();
  add("/root/.docker/config.json", login_file::config_json, false);
  add("/root/.dockercfg", login_file::dockercfg, false);
  return out;
}

} // namespace troupe::actors::runtime
