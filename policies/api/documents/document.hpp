#pragma once
#include "policies/api/documents/fault.hpp"
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <memory>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

namespace troupe::policies::documents {

struct document_options {
  /// Scalars keep their text: `off`, `010` and `1.10` are strings. Empty ones are null.
  bool as_written = false;
  /// As kubectl reads: the last of two equal keys counts, and further documents are not looked at.
  bool lenient = false;
  schema::decode_limits limits{};
};

/// A YAML or JSON text that somebody wrote, in any encoding that `to_utf8` takes, and where its parts stand.
class document {
public:
  /// The fault names the cause where it can be seen: a tab, a no-break space, the fence of a Markdown code block, a
  /// typographic quotation mark, a missing space.
  [[nodiscard]] static tl::expected<document, fault> read(std::string_view bytes, const document_options& options = {});

  [[nodiscard]] const api::json::value& value() const noexcept { return value_; }
  /// Where the field begins: "rules[0].level"; of what is not there, the place of what is around it.
  [[nodiscard]] text_place at(std::string_view field) const;
  /// A fault at that field.
  [[nodiscard]] fault wrong(std::string_view field, std::string what, std::string advice = {}) const {
    return {std::move(what), std::move(advice), at(field)};
  }

private:
  struct source;
  std::shared_ptr<const source> source_;
  api::json::value value_;
};

/// The body of a request that takes an object, which may be left out. The error is a sentence with the place.
[[nodiscard]] error_or<api::json::object> read_object(std::string_view body);

} // namespace troupe::policies::documents
