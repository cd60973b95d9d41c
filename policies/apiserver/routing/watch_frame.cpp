#include "policies/apiserver/routing/watch_frame.hpp"
#include "policies/api/schema/protobuf_wire.hpp"
#include <cstdint>

namespace troupe::policies::routing {

std::string encode_watch_frame(std::string_view type, std::string_view object) {
  std::string extension; // runtime.RawExtension
  extension.reserve(object.size() + 8);
  schema::wire_writer(extension).bytes(1, object);
  std::string event;
  event.reserve(extension.size() + 24);
  schema::wire_writer(event).bytes(1, type);
  schema::wire_writer(event).bytes(2, extension);
  std::string out;
  out.reserve(event.size() + 4);
  for (int shift = 24; shift >= 0; shift -= 8) out.push_back(static_cast<char>(event.size() >> shift & 0xff));
  return out + event;
}

} // namespace troupe::policies::routing
