#include "policies/cluster/interface/s3_settings.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::cluster {

error_or<s3_location> parse_s3_url(std::string_view url) {
  const auto invalid = [](std::string_view reason) {
    return failure(fmt::format("{}; use a URL such as https://s3.example.com/BUCKET/FOLDER", reason));
  };
  if (!url.starts_with("https://") && !url.starts_with("http://")) return invalid("the scheme is not https or http");
  auto parts = text::split(text::trim(url, "/"), '/');
  if (parts.size() < 4 || parts[2].empty()) return invalid("the host or the bucket is missing");
  if (parts[2].find('@') != std::string_view::npos) return invalid("credentials belong in the credentials file");
  s3_location out{fmt::format("{}//{}", parts[0], parts[2]), std::string(parts[3]), {}};
  // Servers differ in how they sign other characters.
  const auto is_allowed = [](char c) { return text::is_alnum(c) || c == '-' || c == '_' || c == '.'; };
  for (std::size_t i = 3; i < parts.size(); ++i) {
    if (text::trim(parts[i], ".").empty() || !std::ranges::all_of(parts[i], is_allowed))
      return invalid("the bucket and folder names may contain only letters, digits, '-', '_' and '.'");
    if (i > 3) out.folder.append(parts[i]).append("/");
  }
  return out;
}

error_or<s3_credentials> parse_s3_credentials(std::string_view content) {
  s3_credentials out;
  bool in_default_profile = true;
  for (auto line : text::split(content, '\n')) {
    line = text::trim(line);
    if (line.starts_with('[')) in_default_profile = line.starts_with("[default]");
    if (line.starts_with("export ")) line = line.substr(line.find(' '));
    const auto equals = line.find('=');
    if (!in_default_profile || equals == std::string_view::npos) continue;
    const auto key = text::lower(text::trim(line.substr(0, equals)));
    const auto value = text::trim(line.substr(equals + 1), " \t\"'");
    if (key == "aws_access_key_id") out.access_key = value;
    if (key == "aws_secret_access_key") out.secret_key = value;
    if (key == "aws_session_token") out.session_token = value;
  }
  if (out.access_key.empty() || out.secret_key.empty())
    return failure("the default profile needs aws_access_key_id and aws_secret_access_key");
  return out;
}

} // namespace troupe::policies::cluster
