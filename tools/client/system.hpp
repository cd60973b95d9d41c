#pragma once
#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/flags.hpp"
#include "policies/api/time.hpp"

/// The command-line client. What goes wrong is thrown as a `failure`, and told by `run`.
namespace troupe::tools::kubectl {

using namespace policies::kubectl; // NOLINT(google-build-using-namespace)
using namespace std::chrono_literals;
// A name of `troupe::tools` would hide these where the files of many folders are compiled together.
namespace json = boost::json;
using policies::kubectl::arguments, policies::kubectl::contains, policies::kubectl::cut, policies::kubectl::erase,
    policies::kubectl::fail, policies::kubectl::failure, policies::kubectl::flag, policies::kubectl::from_base64,
    policies::kubectl::has, policies::kubectl::join, policies::kubectl::lower, policies::kubectl::parse_duration,
    policies::kubectl::parse_integer, policies::kubectl::parse_json, policies::kubectl::place,
    policies::kubectl::printable, policies::kubectl::quote, policies::kubectl::replace_all, policies::kubectl::split,
    policies::kubectl::encode_base64, policies::kubectl::trim, policies::kubectl::upper, policies::kubectl::view,
    policies::kubectl::words;

/// This overload builds no strings for a list of literals.
[[nodiscard]] bool contains(std::initializer_list<std::string_view> all, std::string_view one);

using deadline = std::chrono::steady_clock::time_point;
inline constexpr deadline never = deadline::max();

/// To standard output and standard error, at once.
void write_out(std::string_view text);
void write_err(std::string_view text);
template <class... Args> void say(fmt::format_string<Args...> format, Args&&... args) {
  write_out(fmt::vformat(format, fmt::make_format_args(args...)));
}
template <class... Args> void remark(fmt::format_string<Args...> format, Args&&... args) {
  write_err(fmt::vformat(format, fmt::make_format_args(args...)));
}
/// False if the descriptor takes no more.
bool write_all(int descriptor, std::string_view bytes);
/// It is a terminal, and NO_COLOR is not set.
[[nodiscard]] bool shows_colours(int descriptor);
/// An aligned table, in colours where they are seen.
void write_table(const std::string& aligned);

[[nodiscard]] std::string environment(const char* name);
[[nodiscard]] api::time_point now();
/// `never` for a time that is not positive.
[[nodiscard]] deadline in(std::chrono::milliseconds time);
[[nodiscard]] std::string random_bytes(std::size_t count);
/// Five characters as Kubernetes puts them behind a generated name.
[[nodiscard]] std::string random_suffix();

[[nodiscard]] std::string read_all(int descriptor);
[[nodiscard]] std::string read_file(const std::string& path);
[[nodiscard]] bool path_exists(const std::string& path);
[[nodiscard]] bool is_folder(const std::string& path);
/// The paths of its entries, sorted.
[[nodiscard]] words folder_entries(const std::string& path);
/// Replaces the file as a whole, for its owner alone; makes its folder.
void write_file(const std::string& path, std::string_view bytes);

/// A new folder that only the user can enter, and that goes with all in it.
class scratch_folder {
public:
  explicit scratch_folder(const std::string& prefix);
  ~scratch_folder();
  scratch_folder(const scratch_folder&) = delete;
  std::string path;
  bool keep = false;
};

/// Returns the executable file that a shell would run for this name, or an empty string.
[[nodiscard]] std::string look_path(const std::string& name);
/// Writes a line of the log that -v enables to standard error, in klog's format.
void write_log(std::string_view line);

/// Runs a program with our standard streams and environment to its end, and gives its exit status. `output` takes its
/// standard output instead, if it is given.
int run_program(const words& line, const words& more_environment = {}, std::string* output = nullptr,
                bool with_input = true);

} // namespace troupe::tools::kubectl
