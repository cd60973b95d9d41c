#include "policies/runtime/interface/registry_response.hpp"
#include "policies/api/json.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/json_size.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::oci {

std::optional<std::chrono::milliseconds> retry_delay(const failed_attempt& attempt) {
  constexpr int attempts_max = 5;
  constexpr unsigned retry_after_max = 5;
  const auto status = attempt.status;
  const bool throttled = status == 408 || status == 429;
  const bool new_server_error = (status == 500 || status == 503 || status == 504) && status != attempt.previous_status;
  if (attempt.number >= attempts_max || !(throttled || (attempt.last_host && (status == 0 || new_server_error))))
    return std::nullopt;
  // A longer wait is left to the kubelet's backoff, and another host is better than any wait.
  auto seconds = text::leading_number<unsigned>(attempt.retry_after);
  if (attempt.last_host && seconds > 0 && seconds <= retry_after_max) return std::chrono::seconds(seconds);
  return std::chrono::milliseconds(50 << (attempt.number - 1));
}

std::string server_message(std::string_view body) {
  constexpr std::size_t length_max = 1024;
  if (text::count_json_values(body) > text::registry_json_values_max) return {};
  const auto document = api::parse_or_null(body);
  const auto* errors = api::array_at(document, {"errors"});
  if (!errors) return {};
  std::string out;
  for (const auto& each : *errors) {
    std::string code(api::string_at(each, {"code"}));
    for (auto& c : code)
      c = c == '_' ? ' ' : text::to_lower(c);
    const auto message = api::string_at(each, {"message"});
    if (code.empty() && message.empty()) continue;
    out += out.empty() ? " - Server message: " : "; ";
    out += code;
    if (!code.empty() && !message.empty()) out += ": ";
    out += message;
  }
  out.resize(text::first_bytes(out, length_max).size());
  std::ranges::replace_if(out, [](unsigned char c) { return std::iscntrl(c) != 0; }, ' ');
  return out;
}

std::string redacted_url(std::string_view url) {
  auto at = std::min(url.find('?'), url.size());
  std::string out(url.substr(0, at));
  while (at < url.size()) {
    const auto end = std::min(url.find('&', at + 1), url.size());
    const auto parameter = url.substr(at + 1, end - at - 1);
    out += url[at];
    if (parameter.starts_with("ns="))
      out += parameter;
    else
      out.append(parameter.substr(0, parameter.find('=') + 1)).append("REDACTED");
    at = end;
  }
  return out;
}

namespace {

class challenge_reader {
public:
  explicit challenge_reader(std::string_view text) : rest_(text) {}

  void skip(std::string_view which) { rest_.remove_prefix(std::min(rest_.find_first_not_of(which), rest_.size())); }
  bool take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  /// In lower case: neither schemes nor names of details have another meaning in capitals.
  std::string word() {
    auto end = std::min(rest_.find_first_of(" \t,=\""), rest_.size());
    auto out = text::lower(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return out;
  }
  std::string value() {
    if (!take('"')) {
      auto end = std::min(rest_.find_first_of(" \t,"), rest_.size());
      std::string out(rest_.substr(0, end));
      rest_.remove_prefix(end);
      return out;
    }
    std::string out;
    while (!rest_.empty() && !take('"')) {
      if (rest_[0] == '\\' && rest_.size() > 1) rest_.remove_prefix(1);
      out += rest_[0];
      rest_.remove_prefix(1);
    }
    return out;
  }

private:
  std::string_view rest_;
};

} // namespace

std::string challenge::detail(std::string_view name) const {
  auto found = details.find(name);
  return found == details.end() ? std::string() : found->second;
}

std::vector<challenge> parse_challenges(std::string_view field) {
  std::vector<challenge> out;
  challenge_reader in(field);
  while (true) {
    in.skip(" \t,");
    auto word = in.word();
    if (word.empty()) return out;
    in.skip(" \t");
    if (!in.take('=')) {
      out.push_back({std::move(word), {}});
    } else if (out.empty()) {
      return out;
    } else {
      in.skip(" \t");
      out.back().details[std::move(word)] = in.value();
    }
  }
}

} // namespace troupe::policies::oci
