#include "policies/apiserver/routing/watch_frame.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include <cstdint>

namespace troupe::policies::routing {

std::string encode_watch_frame(std::string_view type, std::string_view object) {
  std::string extension; // The start of a runtime.RawExtension.
  schema::wire_writer(extension).key(1, schema::wire_type::bytes);
  schema::wire_writer(extension).varint(object.size());
  constexpr std::size_t length_bytes = 4;
  std::string out(length_bytes, '\0');
  out.reserve(object.size() + 32);
  schema::wire_writer event(out);
  event.bytes(1, type);
  event.key(2, schema::wire_type::bytes);
  event.varint(extension.size() + object.size());
  out.append(extension).append(object);
  for (std::size_t i = 0; i < length_bytes; ++i)
    out[i] = static_cast<char>((out.size() - length_bytes) >> (24 - 8 * i));
  return out;
}

} // namespace troupe::policies::routing
