#pragma once
#include "policies/api/json.hpp"
#include "policies/api/resource.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/type.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::schema {

inline constexpr std::string_view protobuf_media_type = "application/vnd.kubernetes.protobuf";
inline constexpr std::string_view protobuf_prefix{"k8s\0", 4};

/// The envelope `runtime.Unknown` behind the four bytes `k8s\0`.
struct protobuf_envelope {
  std::string_view api_version;
  std::string_view kind;
  std::string_view raw; ///< the message; a view into the input
};

/// Reads the envelope; the error is Go's text.
[[nodiscard]] error_or<protobuf_envelope> open_envelope(std::string_view bytes);

/// Decodes one message of a type into JSON in the form of `decoded`. Unknown fields are skipped, as in proto2.
/// Every read is checked against the input's end and the limits; the error is a text like `unexpected EOF`.
[[nodiscard]] error_or<json::object> decode_message(std::string_view message, const type_info& type,
                                                    const decode_limits& limits = {});

/// Encodes a document of a type as a message. Members that the type does not have, or of another shape, are left out.
[[nodiscard]] std::string encode_message(const json::object& body, const type_info& type);
/// Appends that message as the field `number` of an outer one.
void append_message_field(std::string& out, std::uint32_t number, const json::object& body, const type_info& type);

[[nodiscard]] std::string in_envelope(std::string_view api_version, std::string_view kind, std::string_view message);
/// A whole body with envelope; `apiVersion` and `kind` come from the document.
[[nodiscard]] std::string encode_protobuf(const json::object& body, const type_info& type);

/// The envelope's bytes before and after a message of `size` bytes, for writing that message in parts.
[[nodiscard]] std::string envelope_head(std::string_view api_version, std::string_view kind, std::size_t size);
[[nodiscard]] std::string envelope_tail();

} // namespace troupe::policies::schema
