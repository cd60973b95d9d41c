#include "policies/api/schema/conformer.hpp"
#include "policies/api/schema/custom_schema.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/json_reader.hpp"
#include "policies/api/schema/yaml_reader.hpp"
#include "policies/text/error.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::schema {

error_or<conformed> conform(const json::value& document, const type_info& type, const decode_limits& limits) {
  if (type.custom) {
    if (!document.is_object()) return tl::unexpected(std::string("the document is not an object"));
    return type.custom->conform(document.get_object());
  }
  document_tree tree;
  read_value(document, tree);
  if (tree.count() > limits.values_max) return tl::unexpected(std::string("the document has too many values"));
  conformer work(conformer::mode::checked);
  conformed out;
  out.body = work.run(*tree.root, type);
  if (!work.error().empty()) return tl::unexpected(work.error());
  out.strict_errors = work.strict_errors();
  return out;
}

json::object to_wire(const json::object& body, const type_info& type) {
  if (type.custom) {
    auto done = type.custom->conform(body);
    return done ? std::move(done->body) : body;
  }
  document_tree tree;
  read_object(body, tree);
  return conformer(conformer::mode::lenient).run(*tree.root, type);
}

api::result<json::value> parse_document(body_format format, std::string_view bytes, const decode_limits& limits) {
  if (bytes.size() > limits.bytes_max)
    return api::failure(api::request_entity_too_large(fmt::format("limit is {}", limits.bytes_max)));
  document_tree tree;
  std::vector<std::string> duplicates;
  auto read = format == body_format::yaml ? read_yaml(bytes, limits, tree, duplicates) : read_json(bytes, limits, tree);
  if (!read) return api::failure(api::bad_request(std::move(read.error().message())));
  return to_json(*tree.root);
}

std::string strict_error_text(const std::vector<std::string>& strict_errors) {
  return "strict decoding error: " + text::join(strict_errors, ", ");
}

} // namespace troupe::policies::schema
