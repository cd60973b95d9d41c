#include "policies/diagnostics/inspector/queries.hpp"

namespace troupe::policies::inspection {

namespace {

template <class Body> constexpr bool is_url_query = std::is_base_of_v<url_query, Body>;

/// Returns an `unknown_query` if no alternative has this kind.
template <class... Bodies>
inspector_query::body_type decode_query_body(std::string_view kind, const api::json::object& arguments,
                                             std::type_identity<std::variant<unknown_query, Bodies...>> /*types*/) {
  inspector_query::body_type out = unknown_query{std::string(kind)};
  ((kind == Bodies::kind ? void(out = api::decode_document<Bodies>(arguments)) : void()), ...);
  return out;
}

inspector_query::body_type decode_query_body(std::string_view kind, const api::json::object& arguments) {
  return decode_query_body(kind, arguments, std::type_identity<inspector_query::body_type>());
}

} // namespace

api::json::object encode_query(const inspector_query& query) {
  auto out = query.url_parameters;
  const auto write_body = [&out]<class Body>(const Body& body) {
    // Released inspectors write the kind of a `url_query` after its arguments, and any other kind before them.
    if constexpr (!is_url_query<Body>) out["what"] = body.kind;
    Body::fields(body, api::document_writer{{out}});
    if constexpr (is_url_query<Body>) out["what"] = body.kind;
  };
  std::visit(write_body, query.body);
  if (!query.user.empty()) out["by"] = query.user;
  return out;
}

inspector_query decode_query(const api::json::object& encoded) {
  return {.body = decode_query_body(api::string_at(encoded, {"what"}), encoded),
          .user = std::string(api::string_at(encoded, {"by"}))};
}

std::optional<inspector_query> query_for_url(std::string_view path, api::json::object parameters) {
  auto body = decode_query_body(path, parameters);
  // Any other query must not be built from a URL alone, because it may need a POST request or further permissions.
  if (!std::visit([]<class Body>(const Body&) { return is_url_query<Body>; }, body)) return std::nullopt;
  return inspector_query{.body = std::move(body), .url_parameters = std::move(parameters)};
}

} // namespace troupe::policies::inspection
