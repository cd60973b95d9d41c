#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <string>
#include <string_view>

namespace troupe::policies::inspection {

/// An object as a user names it.
struct target {
  const policies::schema::descriptor* type = nullptr;
  std::string name;
};

/// Accepts NAME, NAME.GROUP and NAME.VERSION.GROUP in any case, as kubectl does.
[[nodiscard]] bool is_called(const schema::descriptor& type, std::string_view text);

/// Returns a built-in type, or null.
[[nodiscard]] const schema::descriptor* find_type(std::string_view text);

/// "pod/web-1", "deploy/web", "deployments.apps/web": the type by its name, singular, short name or kind. The error is
/// a sentence.
[[nodiscard]] error_or<target>
find_target(std::string_view text,
            const std::function<const schema::descriptor*(std::string_view)>& type_of = find_type);

/// Path of the object in the API, or of the list if `name` is empty. `ns` counts for types that have namespaces.
[[nodiscard]] std::string path_of(const policies::schema::descriptor& type, std::string_view ns,
                                  std::string_view name = {});

/// What components call an object in what they note of it: "pods/default/web-1". It needs its kind and metadata.
[[nodiscard]] std::string noted_name(const api::json::object& object);

} // namespace troupe::policies::inspection
