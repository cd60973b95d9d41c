#include "policies/text/directory_index.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <cctype>

namespace troupe::text {

std::string directory_index(const std::vector<std::string>& names) {
  const auto is_safe = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-._~/").find(c) != std::string::npos;
  };
  std::string html = "<!doctype html>\n<pre>\n";
  for (const auto& name : names) {
    html.append("<a href=\"").append(percent_encode(name, is_safe)).append("\">");
    html.append(replace_all(replace_all(name, "&", "&amp;"), "<", "&lt;")).append("</a>\n");
  }
  return html + "</pre>\n";
}

} // namespace troupe::text
