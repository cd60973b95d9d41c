#pragma once
#include "policies/api/devices/claim.hpp"
#include "policies/text/error.hpp"
#include <memory>

namespace troupe::policies::cel {
class program;
}

namespace troupe::policies::dra {

/// A device of a slice as expressions see it: names without a domain are in that of the driver.
[[nodiscard]] json::value describe_device(std::string_view driver, resourcev1::device device);

/// A CEL expression that says of a device whether it will do.
class selector {
public:
  /// The error is that of validation: "compilation failed: …".
  [[nodiscard]] static error_or<selector> compile(std::string_view expression);
  /// Whether one evaluation may cost more than Kubernetes allows.
  [[nodiscard]] bool too_complex() const noexcept;
  /// Of what `describe_device` has made. Adds its cost to `spent`.
  [[nodiscard]] error_or<bool> matches(const json::value& device, std::uint64_t& spent) const;

private:
  std::shared_ptr<const cel::program> program_;
};

} // namespace troupe::policies::dra
