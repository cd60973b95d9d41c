#include "policies/runtime/interface/challenge.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::oci {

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
