#include "policies/runtime/pull_error.hpp"
#include "policies/api/stored_json.hpp"
#include "policies/runtime/crun.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::oci {

std::string program_message(std::string_view text) {
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) text.remove_suffix(1);
  if (auto line = text.rfind('\n'); line != std::string_view::npos) text.remove_prefix(line + 1);
  if (auto msg = text.find("msg=\""); msg != std::string_view::npos) {
    text.remove_prefix(msg + 5);
    if (text.ends_with('"')) text.remove_suffix(1);
  }
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == '"' || text[i + 1] == '\\')) ++i;
    out += text[i];
  }
  return out;
}

std::string runtime_error_message(std::string_view log, std::string_view output) {
  std::string last_error;
  for (const auto line : text::split(log, '\n')) {
    if (!line.empty() && !line.starts_with('{')) last_error = text::trim(line);
    const auto entry = api::parse_stored(line); // The message can quote any bytes.
    const auto level = api::string_at(entry, {"level"});
    if (level == "error" || level == "fatal") last_error = text::trim(api::string_at(entry, {"msg"}));
  }
  return normalize_command_error(last_error.empty() ? program_message(output) : last_error);
}

std::string pull_error(const reference& image, pull_step at, bool missing, std::string_view why) {
  auto name = image.text();
  return fmt::format("rpc error: code = {} desc = failed to pull and unpack image \"{}\": {}{}{}",
                     missing ? "NotFound" : "Unknown", name,
                     at == pull_step::resolve ? fmt::format("failed to resolve reference \"{}\": ", name) : "", why,
                     missing && !why.ends_with(": not found") ? ": not found" : "");
}

} // namespace troupe::policies::oci
