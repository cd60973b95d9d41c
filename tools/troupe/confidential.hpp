#pragma once
#include "policies/text/error.hpp"
#include <string>
#include <vector>

/// Secrets that a program is handed, and who else on the host could read them there: arguments are for everybody, the
/// environment for the same user.
namespace troupe::tools {

/// Overwrites the values of all options that carry secrets in the process' own arguments, which `ps` shows. To be
/// called before anything else, with `argv` as main got it; what was there has been copied before.
void hide_secrets(int argc, char** argv);

/// Takes a variable out of the environment: programs that this one starts do not get it, and /proc shows it no more.
/// Before there are threads.
void forget_variable(const char* name);

/// The one word in a file that `flag` named. The error is a sentence; a file that everybody may read is refused, as
/// `danger` says ("with it join the cluster").
[[nodiscard]] error_or<std::string> read_secret_file(const std::string& flag, const std::string& file,
                                                     const std::string& danger);

/// The first word on standard input.
[[nodiscard]] error_or<std::string> read_secret_input(const std::string& flag);

} // namespace troupe::tools
