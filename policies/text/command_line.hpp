#pragma once
#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::text {

/// A program and its arguments. Only a string literal can be an option. Other text is an operand, and a command with an
/// operand that the program could read as an option has an `error` and does not start.
///
///     command_line{"mount", "-t", command_line::value(type), source, target}
class command_line {
public:
  class word {
  public:
    // NOLINTBEGIN(google-explicit-constructor, modernize-avoid-c-arrays): the types of the words select their roles.
    template <std::size_t Size> word(const char (&literal)[Size]) : text_(literal), role_(role::literal) {}
    template <std::size_t Size> word(char (&buffer)[Size]) = delete;
    template <std::same_as<std::string> Text> word(Text operand) : text_(std::move(operand)) {}
    template <std::same_as<std::string_view> Text> word(Text operand) : text_(operand) {}
    // NOLINTEND(google-explicit-constructor, modernize-avoid-c-arrays)

  private:
    friend class command_line;
    enum class role : unsigned char { operand, literal, value };
    word(std::string text, role kind) : text_(std::move(text)), role_(kind) {}

    std::string text_;
    role role_ = role::operand;
  };

  /// The argument of the preceding option. It may start with a dash.
  [[nodiscard]] static word value(std::string_view text) { return {std::string(text), word::role::value}; }
  /// An option and its argument in one word, as in `option("--log=", path)`.
  [[nodiscard]] static word option(const word& name, std::string_view argument) {
    return {name.text_ + std::string(argument), name.role_};
  }
  /// For words that the administrator wrote or that Troupe generated. Never use it for text from the API or a peer.
  [[nodiscard]] static command_line trusted(const std::vector<std::string>& words);

  command_line() = default;
  command_line(std::initializer_list<word> words) { add(words); }
  command_line& add(std::initializer_list<word> words);
  command_line& append(const command_line& other);
  void set_program(std::string path) { words_.at(0) = std::move(path); }

  [[nodiscard]] const std::vector<std::string>& words() const noexcept { return words_; }
  [[nodiscard]] const std::string& program() const { return words_.at(0); }
  [[nodiscard]] bool empty() const noexcept { return words_.empty(); }
  /// Why the command must not run, or an empty string.
  [[nodiscard]] const std::string& error() const noexcept { return error_; }
  bool operator==(const command_line&) const = default;

private:
  std::vector<std::string> words_;
  std::string error_;
  bool has_end_of_options_ = false;
};

} // namespace troupe::text
