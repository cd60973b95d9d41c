#include "policies/api/label_syntax.hpp"
#include <fmt/format.h>

namespace troupe::api {

std::string quote_string(std::string_view text) {
  std::string out = "\"";
  for (char c : text) {
    switch (c) {
      case '"': out += "\\\""; break;
      case '\\': out += "\\\\"; break;
      case '\n': out += "\\n"; break;
      case '\r': out += "\\r"; break;
      case '\t': out += "\\t"; break;
      default:
        if (auto byte = static_cast<unsigned char>(c); byte < 0x20 || byte == 0x7f)
          out += fmt::format("\\x{:02x}", byte);
        else out += c;
    }
  }
  return out + '"';
}

} // namespace troupe::api
