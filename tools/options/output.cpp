#include "tools/options/output.hpp"
#include "policies/api/documents/words.hpp"
#include "policies/api/documents/yaml_writer.hpp"
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <iostream>
#include <poll.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

bool is_for_people(const std::string& word) { return word == "table" || word == "text" || word == "wide"; }

} // namespace

CLI::Option* declare_output(CLI::App& command, std::string& format, output_forms more) {
  std::vector<std::string> forms{format};
  if (more.wide) forms.emplace_back("wide");
  forms.insert(forms.end(), {"json", "yaml"});
  if (more.lines) forms.emplace_back("jsonl");
  auto last = forms.back();
  auto text = fmt::format("Output format: {} or {}{}", fmt::join(forms.begin(), forms.end() - 1, ", "), last,
                          more.lines ? " (one line per row)" : "");
  auto own_word = [own = format, wide = more.wide](const std::string& said) {
    return is_for_people(said) && !(wide && said == "wide") ? own : said;
  };
  return command.add_option("-o,--output", format, text)
      ->check(CLI::IsMember(forms))
      ->transform(own_word) // Before the check.
      ->capture_default_str();
}

bool is_document(const std::string& format) noexcept { return format == "json" || format == "yaml"; }

std::string document_text(const api::json::value& v, const std::string& format) {
  if (format != "yaml") return api::json::serialize(v) + "\n";
  return policies::documents::write_yaml(v);
}

void print_document(const api::json::value& document, const std::string& format) {
  fmt::print("{}", document_text(document, format));
}

void print_documents(const std::vector<api::json::object>& documents, const std::string& format) {
  if (format != "jsonl") return print_document(api::json::array(documents.begin(), documents.end()), format);
  for (const auto& document : documents)
    print_document(document, format);
}

bool can_prompt() { return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0; }

bool prompt_to_continue(int timeout_ms) {
  fmt::print(stderr, "Continue? [y/N] ");
  pollfd input{STDIN_FILENO, POLLIN, 0};
  std::string response;
  if (timeout_ms < 0 || ::poll(&input, 1, timeout_ms) > 0) std::getline(std::cin, response);
  return policies::documents::read_truth(response).value_or(false);
}

} // namespace troupe::tools
