#pragma once
#include "policies/api/json.hpp"
#include <functional>

namespace troupe::storage::restic {

/// Parses a document of the form `{"name": [{...}, {...}]}` one element at a time. Trees and indexes have this form,
/// and can be too large to parse at once.
class json_list_reader {
public:
  using visitor = std::function<void(const api::json::object&)>;

  /// Elements with more than `element_bytes_max` are skipped.
  json_list_reader(std::size_t element_bytes_max, visitor visit)
      : element_bytes_max_(element_bytes_max), visit_(std::move(visit)) {}

  void add(std::string_view piece);
  /// Throws unless the document has ended.
  void finish() const;

private:
  /// Returns the change of the depth of objects.
  int scan(char each);
  void append(std::string_view part);
  void end_element();

  std::size_t element_bytes_max_;
  visitor visit_;
  std::string element_;
  int depth_ = 0;
  bool in_string_ = false, is_escaped_ = false, is_too_large_ = false, has_ended_ = false;
};

} // namespace troupe::storage::restic
