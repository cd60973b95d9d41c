#include "policies/api/cel/lexer.hpp"
#include "policies/api/cel/diagnostics.hpp"
#include "policies/api/cel/text.hpp"
#include <algorithm>

namespace troupe::policies::cel {

namespace {

class lexer {
public:
  explicit lexer(std::string_view source) : source_(source) {}

  token next() {
    skip_blanks();
    begin_ = at_;
    if (at_ == source_.size()) return {token_kind::end, at_, "<EOF>"};
    if (is_digit(peek()) || (peek() == '.' && is_digit(peek(1)))) return number();
    const bool bytes = to_lower(peek()) == 'b';
    const bool raw = to_lower(peek(bytes)) == 'r';
    if (const char quote = peek(bytes + raw); quote == '"' || quote == '\'') return quoted_text(bytes, raw);
    if (is_letter(peek()) || peek() == '_') return word();
    return symbol();
  }

private:
  char peek(std::size_t ahead = 0) const { return at_ + ahead < source_.size() ? source_[at_ + ahead] : '\0'; }
  bool looking_at(std::string_view text) const { return source_.substr(at_).starts_with(text); }
  token taken(token_kind k) const { return {k, begin_, source_.substr(begin_, at_ - begin_)}; }

  void skip(bool (*wanted)(char)) {
    while (wanted(peek()))
      ++at_;
  }

  void skip_blanks() {
    for (;;) {
      at_ = std::min(source_.find_first_not_of(" \t\r\n\f", at_), source_.size());
      if (!looking_at("//")) return;
      at_ = std::min(source_.find('\n', at_), source_.size());
    }
  }

  /// Shows the token up to the character that does not fit.
  [[noreturn]] void unrecognized() const {
    std::string shown;
    for (char c : source_.substr(begin_, at_ - begin_ + character_offset(source_.substr(at_), 1)))
      shown += c == '\n' ? "\\n" : std::string(1, c);
    throw diagnostic{begin_, "Syntax error: token recognition error at: '" + shown + "'"};
  }

  token word() {
    while (is_letter(peek()) || is_digit(peek()) || peek() == '_')
      ++at_;
    auto found = taken(token_kind::name);
    for (std::string_view keyword : {"in", "true", "false", "null"})
      if (found.text == keyword) found.kind = token_kind::symbol;
    return found;
  }

  token symbol() {
    for (std::string_view pair : {"==", "!=", "<=", ">=", "&&", "||"})
      if (looking_at(pair)) return at_ += 2, taken(token_kind::symbol);
    if (std::string_view("<>[]{}().,-!?:+*/%").find(peek()) != source_.npos) return ++at_, taken(token_kind::symbol);
    if (peek() == '`') throw diagnostic{at_, "unsupported syntax: '`'"};
    if (peek() == '=' || peek() == '&' || peek() == '|') ++at_;
    unrecognized();
  }

  token number() {
    if (looking_at("0x") && is_hex(peek(2))) {
      at_ += 2;
      skip(is_hex);
    } else {
      skip(is_digit);
      const auto whole = at_;
      if (peek() == '.' && is_digit(peek(1))) ++at_, skip(is_digit);
      const bool sign = peek(1) == '+' || peek(1) == '-';
      if (to_lower(peek()) == 'e' && is_digit(peek(1 + sign))) at_ += 1 + sign, skip(is_digit);
      if (at_ != whole) return taken(token_kind::double_number);
    }
    if (to_lower(peek()) == 'u') return ++at_, taken(token_kind::uint_number);
    return taken(token_kind::int_number);
  }

  token quoted_text(bool bytes, bool raw) {
    at_ += bytes + raw;
    const auto quote = source_.substr(at_, peek(1) == peek() && peek(2) == peek() ? 3 : 1);
    at_ += quote.size();
    std::string content;
    while (!looking_at(quote)) {
      if (at_ == source_.size() || (quote.size() == 1 && (peek() == '\n' || peek() == '\r'))) unrecognized();
      if (peek() == '\\' && !raw)
        escape(content, bytes);
      else if (peek() == '\r')
        content += '\n', at_ += peek(1) == '\n' ? 2 : 1;
      else
        content += source_[at_++];
    }
    at_ += quote.size();
    auto found = taken(bytes ? token_kind::bytes : token_kind::string);
    found.content = std::move(content);
    return found;
  }

  void escape(std::string& content, bool bytes) {
    constexpr std::string_view letters = "abfnrtv\\'\"`?", meanings = "\a\b\f\n\r\t\v\\'\"`?";
    ++at_;
    const char letter = peek();
    if (const auto simple = letters.find(letter); simple != letters.npos) {
      content += meanings[simple];
      ++at_;
      return;
    }
    const bool octal = letter >= '0' && letter <= '3', unicode = to_lower(letter) == 'u';
    if (!octal && !unicode && to_lower(letter) != 'x') unrecognized();
    const std::size_t length = octal ? 3 : letter == 'u' ? 4 : letter == 'U' ? 8 : 2;
    at_ += !octal;
    const auto digits = source_.substr(at_, length);
    for (std::size_t i = 0; i < length; ++i, ++at_)
      if (octal ? peek() < '0' || peek() > '7' : !is_hex(peek())) unrecognized();
    const auto code = parse_integer<unsigned>(digits, octal ? 8 : 16).value();
    if (bytes && unicode) throw diagnostic{begin_, "unable to unescape string"};
    if (code > 0x10FFFF || (code >= 0xD800 && code < 0xE000)) throw diagnostic{begin_, "invalid unicode code point"};
    if (bytes)
      content += char(code);
    else
      append_utf8(content, code);
  }

  std::string_view source_;
  std::size_t at_ = 0, begin_ = 0;
};

} // namespace

std::vector<token> tokenize(std::string_view source) {
  lexer reader(source);
  std::vector<token> tokens;
  do
    tokens.push_back(reader.next());
  while (tokens.back().kind != token_kind::end);
  return tokens;
}

bool is_reserved(std::string_view word) noexcept {
  static constexpr std::string_view words[] = {
      "as",  "break", "const",     "continue", "else",    "false",  "for",  "function", "if",   "import", "in",
      "let", "loop",  "namespace", "null",     "package", "return", "true", "var",      "void", "while"};
  return std::binary_search(std::begin(words), std::end(words), word);
}

} // namespace troupe::policies::cel
