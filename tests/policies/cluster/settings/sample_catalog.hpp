#pragma once
#include "policies/cluster/settings/catalog.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::stored_settings {

/// The value "invalid" is rejected, and "audit" conflicts with the port 1.
inline const catalog& sample_catalog() {
  static const catalog known{{{"audit", definition{{component::apiserver}}},
                              {"port", definition{{component::ingress}, "80"}},
                              {"token", definition{{component::cloud_controller}, "", true, true}}},
                             [](const std::string&, const std::string& value) -> error_or<std::string> {
                               if (value == "invalid") return troupe::failure("not valid");
                               return value;
                             },
                             [](const value_map& values) -> error_or<> {
                               if (values.contains("audit") && values.contains("port") && values.at("port") == "1")
                                 return troupe::failure("conflict");
                               return {};
                             }};
  return known;
}

} // namespace troupe::policies::stored_settings
