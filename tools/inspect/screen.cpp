#include "tools/inspect/screen.hpp"
#include "policies/text/strings.hpp"
#include <cstdio>
#include <fmt/format.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace troupe::tools::inspect {

screen::screen() {
  tcgetattr(STDIN_FILENO, &before_);
  auto raw = before_;
  raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO | ISIG);
  tcsetattr(STDIN_FILENO, TCSANOW, &raw);
  fmt::print("\033[?1049h\033[?25l"); // The other screen, without a cursor.
}

screen::~screen() {
  fmt::print("\033[?25h\033[?1049l");
  std::fflush(stdout);
  tcsetattr(STDIN_FILENO, TCSANOW, &before_);
}

std::unique_ptr<screen> screen::open() {
  if (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0) return nullptr;
  return std::unique_ptr<screen>(new screen());
}

void screen::show(std::string_view text) const {
  constexpr std::size_t usual_columns = 80;
  const auto columns = terminal_columns();
  fmt::print("\033[H\033[2J{}", fitted(text, terminal_lines(), columns > 0 ? columns : usual_columns));
  std::fflush(stdout);
}

std::optional<char> screen::key(std::chrono::milliseconds limit) const {
  const auto next_byte = [](int timeout_ms) -> std::optional<char> {
    pollfd in{STDIN_FILENO, POLLIN, 0};
    char c = 0;
    if (poll(&in, 1, timeout_ms) <= 0 || read(STDIN_FILENO, &c, 1) != 1) return std::nullopt;
    return c;
  };
  constexpr int sequence_ms = 30;
  const auto first = next_byte(static_cast<int>(limit.count()));
  if (first != '\033' || !next_byte(sequence_ms)) return first;
  // The digits within an escape sequence must not count as keys.
  while (const auto c = next_byte(sequence_ms)) {
    if (*c >= 'A' && *c <= 'D') return "kjlh"[*c - 'A'];
    if (*c >= '@') break;
  }
  return std::nullopt;
}

std::size_t terminal_lines() {
  winsize size{};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : 24;
}

std::string with_cursor(std::string_view table, std::size_t selected, std::size_t height) {
  const auto skipped = selected < height ? 0 : selected + 1 - height;
  std::string out;
  std::size_t number = 0;
  for (const auto line : text::split(table, '\n')) {
    if (!line.empty() && (number == 0 || (number > skipped && number <= skipped + height)))
      out += fmt::format("{} {}\n", number == selected + 1 ? '>' : ' ', line);
    ++number;
  }
  return out;
}

std::size_t terminal_columns() {
  winsize size{};
  return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

std::string fitted(std::string_view text, std::size_t lines, std::size_t columns) {
  std::string out;
  std::size_t line = 0, column = 0;
  for (char c : text) {
    if (c == '\n') {
      if (++line == lines) return out;
      column = 0;
    } else if ((static_cast<unsigned char>(c) & 0xC0) != 0x80) {
      ++column;
    }
    if (column <= columns) out += c;
  }
  return out;
}

} // namespace troupe::tools::inspect
