#pragma once
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <termios.h>

namespace troupe::tools::inspect {

/// The whole terminal, until it is destroyed: then everything is as it was.
class screen {
public:
  /// Null if standard input or output is no terminal.
  [[nodiscard]] static std::unique_ptr<screen> open();
  ~screen();
  screen(const screen&) = delete;
  screen& operator=(const screen&) = delete;

  /// Shows the text from the upper left corner on, as much as there is room for.
  void show(std::string_view text) const;
  /// The next key, or nothing if none comes in that time. Ctrl-C is a key here. Arrows are returned as h, j, k and l.
  [[nodiscard]] std::optional<char> key(std::chrono::milliseconds limit) const;

private:
  screen();
  termios before_{};
};

/// Of the terminal that standard output is; 0 if it is none.
[[nodiscard]] std::size_t terminal_columns();

/// The height of that terminal, or 24 if it is unknown.
[[nodiscard]] std::size_t terminal_lines();

/// Returns a table's head and at most `height` rows. They include the row `selected`, which is marked.
[[nodiscard]] std::string with_cursor(std::string_view table, std::size_t selected, std::size_t height);

/// The first lines and columns of a text. Columns are code points, which UTF-8 is not cut within.
[[nodiscard]] std::string fitted(std::string_view text, std::size_t lines, std::size_t columns);

} // namespace troupe::tools::inspect
