#pragma once
#include "policies/api/json.hpp"
#include <string>
#include <vector>

namespace CLI {
class App;
class Option;
} // namespace CLI

/// The option -o, the same in all commands: for people "table", "text" or "wide", for programs "json" and "yaml".
namespace troupe::tools {

struct output_forms {
  bool wide = false;  ///< there is more to show than fits a screen: "wide" is a form of its own
  bool lines = false; ///< "jsonl", a document in each line, is one, too
};

/// Declares it on `command`. `format` has the command's own word for what is for people ("table" or "text"), and after
/// parsing that, "json", "yaml", or one of `more`.
CLI::Option* declare_output(CLI::App& command, std::string& format, output_forms more = {});

/// Whether an answer in this form is one document.
[[nodiscard]] bool is_document(const std::string& format) noexcept;
/// A document with a line end: "json" in one line, "yaml" in block style.
[[nodiscard]] std::string document_text(const api::json::value& v, const std::string& format);
void print_document(const api::json::value& document, const std::string& format);
/// Prints one list, or one line for each document if the format is "jsonl".
void print_documents(const std::vector<api::json::object>& documents, const std::string& format);

/// Whether standard input and standard error are terminals.
[[nodiscard]] bool can_prompt();
/// Asks "Continue?", and returns false after the timeout. By default, there is no timeout.
[[nodiscard]] bool prompt_to_continue(int timeout_ms = -1);

} // namespace troupe::tools
