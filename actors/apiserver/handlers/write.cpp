#include "actors/apiserver/handlers/write.hpp"
#include "actors/apiserver/request_limits.hpp"
#include "actors/framework/base/time_zones.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/text/base64.hpp"
#include <filesystem>

namespace troupe::actors::apiserver {

namespace {

/// Controllers use their host's time zone database. A host without one accepts every name.
bool knows_zone(std::string_view name) {
  const auto all = time_zone_directory();
  std::error_code none;
  return name == "UTC" || !std::filesystem::is_directory(all, none) ||
         std::filesystem::is_regular_file(all + std::string(name), none);
}

std::string pair_complaint(std::string_view certificate, std::string_view key) {
  namespace certificates = net::certificates;
  auto bytes = [](std::string_view text) { return text::decode_base64_strict(text).value_or(""); };
  const auto usable = certificates::check_key_pair(bytes(certificate), bytes(key));
  return usable ? std::string() : usable.error().message();
}

} // namespace

write::write(operation_ptr o, object_handle before, api::json::object b, const admission_view& view,
             const worker_env& env, policies::admission::permission may)
    : op(std::move(o)), current(std::move(before)), body(std::make_shared<api::json::object>(std::move(b))),
      found(view), context{.type = *op->type,
                           .subresource = op->sub ? op->sub->name : std::string(),
                           .ns = op->ns(),
                           .name = op->what->name,
                           .by = {op->what->who.name, op->what->who.groups, op->what->who.uid, op->what->who.extra},
                           .dry_run = op->dry_run,
                           .now = env.now(),
                           .random = env.random(),
                           .view = found,
                           .notes = &op->notes,
                           .may = std::move(may),
                           .host = {knows_zone, pair_complaint},
                           .advise = op->advise,
                           .manager = op->owners_noted ? std::string() : op->manager,
                           .disabled_plugins = env.config().disabled_admission_plugins,
                           .profile = &env.config().profile,
                           .tolerations = env.config().tolerations,
                           .weight_max = object_weight_max(env.config())} {}

} // namespace troupe::actors::apiserver
