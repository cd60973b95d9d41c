#pragma once
#include "policies/apiserver/printing/printer.hpp"
#include <string_view>
#include <vector>

namespace troupe::policies::custom_resources {

/// What `kubectl get` shows of one version: the name, then `additionalPrinterColumns` or else the age.
class printer_columns {
public:
  /// Views `declared`, one of the definition's versions.
  explicit printer_columns(const api::json::object& declared);
  printer_columns(const printer_columns&) = delete;
  printer_columns& operator=(const printer_columns&) = delete;

  [[nodiscard]] const printing::columns& heads() const noexcept { return heads_; }
  /// Null where an object has nothing of the column's type.
  [[nodiscard]] api::json::array cells(const printing::row& of) const;

private:
  std::vector<printing::column> columns_;
  std::vector<std::string_view> paths_; ///< of those after the name
  printing::columns heads_;
};

} // namespace troupe::policies::custom_resources
