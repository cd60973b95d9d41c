#include "policies/api/cli/manifests.hpp"
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/api/documents/document.hpp"
#include "policies/api/documents/encoding.hpp"

namespace troupe::policies::kubectl {

namespace {

void add_objects(std::vector<json::value>& to, json::value document) {
  if (document.is_null()) return;
  if (!document.is_object()) fail("a document must be an object with apiVersion and kind");
  const auto kind = view(document)["kind"].text();
  if (!kind.ends_with("List") || !document.get_object().contains("items")) return to.push_back(std::move(document));
  for (auto& item : array_place(document, "items")) {
    if (item.is_object() && !view(item)["kind"] && kind != "List") {
      place(item, "kind") = kind.substr(0, kind.size() - 4);
      place(item, "apiVersion") = view(document)["apiVersion"].value();
    }
    add_objects(to, std::move(item));
  }
}

/// False if the text is no sequence of JSON objects; YAML may begin with a brace, too.
bool read_json_values(std::string_view text, std::vector<json::value>& to) {
  json::parse_options options;
  options.max_depth = 256;
  json::stream_parser parser({}, options);
  for (auto at = text.find_first_not_of(" \t\r\n"); at != text.npos; at = text.find_first_not_of(" \t\r\n", at)) {
    boost::system::error_code error;
    parser.reset();
    if (text[at] == '{') at += parser.write_some(text.substr(at), error);
    if (error || !parser.done()) return false;
    add_objects(to, parser.release());
  }
  return true;
}

} // namespace

json::value read_document(std::string_view text, std::size_t lines_before) {
  const schema::decode_limits limits{.bytes_max = 256 << 20, .depth_max = 256, .values_max = 20'000'000};
  auto read = documents::document::read(text, {.lenient = true, .limits = limits});
  if (read) return read->value();
  if (read.error().at.line != 0) read.error().at.line += static_cast<std::uint32_t>(lines_before);
  throw failure(read.error().text());
}

std::vector<json::value> read_manifests(std::string_view bytes) {
  // Decode before splitting: in UTF-16, as PowerShell writes it, or after a byte-order mark, no separator would match.
  const auto decoded = documents::to_utf8(bytes);
  if (!decoded) throw failure(decoded.error().text());
  bytes = *decoded;
  std::vector<json::value> out;
  if (read_json_values(bytes, out)) return out;
  if (!out.empty() && !has(bytes, "\n---")) fail("invalid JSON after {} objects", out.size());
  out.clear();
  std::string document;
  std::size_t number = 0, first = 0;
  const auto finish = [&] {
    if (!trim(document).empty()) add_objects(out, read_document(document, first));
    document.clear();
    first = number;
  };
  for (const auto& line : split(bytes, '\n')) {
    ++number;
    if (!line.starts_with("---")) {
      document.append(line).append("\n");
      continue;
    }
    if (const auto rest = trim(line.substr(3)); !rest.empty() && rest[0] != '#')
      fail("line {}: invalid Yaml document separator: {}", number, rest);
    finish();
  }
  if (bytes.ends_with('\n') && !document.empty()) document.pop_back();
  finish();
  return out;
}

} // namespace troupe::policies::kubectl
