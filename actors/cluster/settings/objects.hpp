#pragma once
#include "actors/cluster/join/context.hpp"
#include "actors/cluster/settings/catalog.hpp"

/// Reads and writes the API objects of the settings. Failures throw `join::rejection` or `request_error`.
namespace troupe::actors::cluster {

/// The ConfigMap and the Secret.
struct settings_objects {
  object_handle config_map{}, secret{}; ///< Null if the object does not exist

  /// Returns the data of both. A deleted object keeps its part of the `previous` data.
  [[nodiscard]] stored_settings::value_map data(const stored_settings::value_map& previous) const;
};

task<object_handle> get_settings_object(const join::registrar_context& context, bool is_secret, std::string_view name);
/// Creates or updates an object unless it has this data. Returns false if it has changed since it was read as `seen`.
task<bool> put_settings_object(const join::registrar_context& context, bool is_secret, std::string_view name,
                               object_handle seen, stored_settings::value_map data);

task<settings_objects> read_settings_objects(const join::registrar_context& context);
task<bool> write_settings_objects(const join::registrar_context& context, const settings_objects& seen,
                                  const stored_settings::value_map& data);

} // namespace troupe::actors::cluster
