#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/openapi_schema.hpp"
#include "policies/text/error.hpp"
#include <functional>

namespace troupe::policies::schema {

/// Starts the schema with that name in an OpenAPI document. Returns the text to append it to, or null to omit it.
using schema_output = std::function<std::string*(std::string_view name)>;

/// What a CustomResourceDefinition says of one version, in place of the tables of built-in types. Made in
/// `policies/apiserver/custom_resources`. Immutable to its users; read from all threads.
class custom_schema {
public:
  virtual ~custom_schema() = default;

  /// Prunes what the schema does not have and fills in its defaults. Fails where metadata cannot be read.
  [[nodiscard]] virtual error_or<conformed> conform(json::object body) const = 0;
  /// The schema as far as it says how fields are merged and owned.
  [[nodiscard]] virtual const type_info& fields() const = 0;
  /// Adds the schemas of the kind and of its list to those of an OpenAPI document.
  virtual void publish(openapi_version version, json::object& schemas) const = 0;
  /// Writes the result of `publish` for version 3 as JSON, without copying the schema first.
  virtual void write_v3(const schema_output& output) const = 0;
  /// The name of the list's schema there.
  [[nodiscard]] virtual std::string list_name() const = 0;
  /// Another text whenever the definition says something else.
  [[nodiscard]] virtual std::string identity() const = 0;

  scale_paths scale;
};

} // namespace troupe::policies::schema
