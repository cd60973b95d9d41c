#pragma once
#include "policies/api/image_reference.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::oci {

enum class pull_step {
  resolve, ///< what does the name stand for?
  rest
};

/// The text of a failed pull as Kubernetes' users know it from containerd: "rpc error: code = NotFound desc = failed to
/// pull and unpack image …". `missing`: the registry, or a part of the image, does not have what is wanted.
[[nodiscard]] std::string pull_error(const reference& image, pull_step at, bool missing, std::string_view why);

/// The last line that a program of this family wrote to its standard error, without the frame of its logger:
/// time="…" level=fatal msg="…".
[[nodiscard]] std::string program_message(std::string_view text);

/// Returns why an OCI runtime failed: the last error in its JSON or text log, or else the last line of its output.
[[nodiscard]] std::string runtime_error_message(std::string_view log, std::string_view output);

} // namespace troupe::policies::oci
