#include "net/http/message.hpp"

namespace troupe::net::http {

headers::headers(std::initializer_list<std::pair<std::string_view, std::string_view>> fields) {
  for (const auto& [name, value] : fields) add(name, value);
}

void headers::add(std::string_view name, std::string_view value) {
  const auto at = static_cast<std::uint32_t>(bytes_.size());
  if (fields_.empty()) {
    fields_.reserve(8);
    bytes_.reserve(223); // Enough for the headers of an API response.
  }
  bytes_.append(name);
  bytes_.append(value);
  fields_.push_back({at, static_cast<std::uint32_t>(name.size()), at + static_cast<std::uint32_t>(name.size()),
                     static_cast<std::uint32_t>(value.size())});
}

void headers::set(std::string_view name, std::string_view value) {
  remove(name);
  add(name, value);
}

void headers::remove(std::string_view name) {
  std::erase_if(fields_, [&](const field& each) {
    return iequals(std::string_view(bytes_).substr(each.name, each.name_size), name);
  });
}

std::string_view headers::find(std::string_view name) const noexcept {
  for (const auto& each : fields_)
    if (each.name_size == name.size() && iequals(std::string_view(bytes_.data() + each.name, each.name_size), name))
      return {bytes_.data() + each.value, each.value_size};
  return {};
}

bool headers::contains(std::string_view name) const noexcept { return count(name) > 0; }

std::size_t headers::count(std::string_view name) const noexcept {
  std::size_t n = 0;
  for (const auto& each : fields_)
    if (each.name_size == name.size() && iequals(std::string_view(bytes_.data() + each.name, each.name_size), name))
      ++n;
  return n;
}

bool headers::has_token(std::string_view name, std::string_view token) const noexcept {
  for (auto [key, value] : *this) {
    if (!iequals(key, name)) continue;
    while (!value.empty()) {
      const auto comma = value.find(',');
      const auto element = value.substr(0, comma);
      if (iequals(text::trim_blanks(element.substr(0, element.find(';'))), token)) return true;
      if (comma == std::string_view::npos) break;
      value.remove_prefix(comma + 1);
    }
  }
  return false;
}

std::pair<std::string_view, std::string_view> headers::operator[](std::size_t index) const noexcept {
  const auto& each = fields_[index];
  const std::string_view bytes(bytes_);
  return {bytes.substr(each.name, each.name_size), bytes.substr(each.value, each.value_size)};
}

std::string_view reason_phrase(int status) noexcept {
  switch (status) {
    case 100: return "Continue";
    case 101: return "Switching Protocols";
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 204: return "No Content";
    case 206: return "Partial Content";
    case 301: return "Moved Permanently";
    case 302: return "Found";
    case 304: return "Not Modified";
    case 307: return "Temporary Redirect";
    case 308: return "Permanent Redirect";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 410: return "Gone";
    case 412: return "Precondition Failed";
    case 413: return "Request Entity Too Large";
    case 415: return "Unsupported Media Type";
    case 416: return "Requested Range Not Satisfiable";
    case 417: return "Expectation Failed";
    case 421: return "Misdirected Request";
    case 422: return "Unprocessable Entity";
    case 426: return "Upgrade Required";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 502: return "Bad Gateway";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    default: return {};
  }
}

} // namespace troupe::net::http
