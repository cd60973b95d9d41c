#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include "tools/options/commands.hpp"
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sstream>

namespace troupe::tools {

namespace {

/// Text as man(7) takes it: minus signs that can be copied, and no line that begins like a request.
std::string escape(const std::string& text) {
  std::string out;
  bool at_begin = true;
  for (char c : text) {
    if (at_begin && (c == '.' || c == '\'')) out += "\\&";
    if (c == '\\')
      out += "\\e";
    else if (c == '-')
      out += "\\-";
    else
      out += c;
    at_begin = c == '\n';
  }
  return out;
}

std::string usage(const described_command& c) {
  auto out = "troupe" + (c.path.empty() ? "" : " " + c.path);
  bool flags = false;
  for (auto& o : c.options)
    flags |= !o.is_argument;
  if (flags) out += " [OPTION]...";
  for (auto& o : c.options) {
    if (!o.is_argument) continue;
    auto name = o.names.front() + (o.repeats ? "..." : "");
    out += o.required ? " " + name : " [" + name + "]";
  }
  return out;
}

std::string option_entry(const described_option& o) {
  auto head = fmt::format(".TP\n\\fB{}\\fR", escape(fmt::format("{}", fmt::join(o.names, ", "))));
  if (!o.value.empty() && !o.is_argument) head += fmt::format(" \\fI{}\\fR", escape(o.value));
  return fmt::format("{}\n{}\n", head, escape(option_summary(o)));
}

std::string command_entry(const described_command& c) {
  auto out = fmt::format(".SS \"{}\"\n{}\n", escape(usage(c)), escape(as_sentence(c.description)));
  std::string group = "Options";
  for (auto& o : c.options) {
    if (o.group != group && !o.is_argument) out += fmt::format(".PP\n{}:\n", escape(o.group));
    if (!o.is_argument) group = o.group;
    out += option_entry(o);
  }
  if (!c.footer.empty()) out += fmt::format(".PP\n.EX\n{}\n.EE\n", escape(c.footer));
  return out;
}

/// Escapes the characters that Markdown would interpret in a table cell.
std::string markdown_cell(const std::string& text) {
  return text::escape_characters(text::replace_all(text, "\n", " "), "|<*");
}

std::string markdown_entry(const described_command& c) {
  auto out = fmt::format("\n## troupe {}\n\n{}\n\n```text\n{}\n```\n", c.path, as_sentence(c.description), usage(c));
  if (!c.options.empty()) out += "\n| Option | Description |\n|---|---|\n";
  for (auto& o : c.options)
    out += fmt::format("| `{}` | {} |\n", option_synopsis(o), markdown_cell(option_summary(o)));
  return c.footer.empty() ? out : out + fmt::format("\n```text\n{}\n```\n", c.footer);
}

constexpr auto end_of_page = R"(.SH FILES
.TP
.I /var/lib/troupe
The node's data directory: its store, images, volumes and logs, and the administrator's
.IR kubeconfig .
.TP
.I /etc/default/troupe
Environment variables for
.BR troupe.service ,
such as TROUPE_API_PORT=6443.
.SH SEE ALSO
.BR kubectl (1),
.BR systemctl (1),
.BR journalctl (1)
)";

} // namespace

std::string manual_page(const std::vector<described_command>& commands, const std::string& version) {
  auto& program = commands.front();
  // Without a date: the same program has the same page.
  auto out = fmt::format(".TH TROUPE 1 \"\" \"troupe {}\" \"User Commands\"\n.SH NAME\ntroupe \\- "
                         "Kubernetes\\-compatible cluster in one binary\n.SH SYNOPSIS\n.B troupe\n.I COMMAND\n"
                         "[\\fIOPTION\\fR]...\n.SH DESCRIPTION\n{}\n",
                         escape(version), escape(as_sentence(program.description)));
  out += ".PP\nEvery command takes \\fB\\-h\\fR and \\fB\\-\\-help\\fR. Flags override environment variables.\n";
  if (!program.footer.empty()) out += fmt::format(".PP\n.EX\n{}\n.EE\n", escape(program.footer));
  out += ".SH COMMANDS\n";
  for (auto& c : commands)
    if (!c.path.empty()) out += command_entry(c);
  return out + end_of_page;
}

std::string markdown_reference(const std::vector<described_command>& commands) {
  std::string out = "# Commands and flags\n\nThis page is the output of `troupe manual --markdown`. Every command also "
                    "accepts `--help`.\n";
  for (auto& c : commands)
    if (!c.path.empty()) out += markdown_entry(c);
  return out;
}

} // namespace troupe::tools
