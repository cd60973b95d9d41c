#pragma once
#include "policies/api/cli/view.hpp"

namespace troupe::policies::kubectl {

/// Go's text/template on a document: fields, variables, pipelines, `if`, `range`, `with`, named templates and
/// kubectl's functions. Errors are thrown as a `failure`.
[[nodiscard]] std::string render_go_template(view root, std::string_view source, bool allow_missing = true);

} // namespace troupe::policies::kubectl
