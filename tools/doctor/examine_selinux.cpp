#include "tools/doctor/checks.hpp"
#include "tools/options/text_file.hpp"
#include <fmt/format.h>

namespace troupe::tools::doctor {

rules::findings examine_selinux() {
  const auto enforce = read_bytes("/sys/fs/selinux/enforce");
  if (!enforce) return {};
  const bool is_enforcing = enforce->starts_with('1');
  rules::findings out{{"selinux", rules::verdict::warning,
                       fmt::format("SELinux is {}, but pods are unconfined: they run in the node's own domain",
                                   is_enforcing ? "enforcing" : "permissive"),
                       "Do not rely on SELinux to isolate pods. Restrict them with Pod Security Admission instead."}};
  // Debian's policy has this boolean. Without it, HAProxy cannot compile regular expressions.
  if (is_enforcing && read_bytes("/sys/fs/selinux/booleans/allow_execmem").value_or("").starts_with('0'))
    out.push_back({"selinux", rules::verdict::failed,
                   "SELinux denies executable memory, which Ingresses and pods with a JIT compiler need",
                   "Run 'setsebool -P allow_execmem on'."});
  return out;
}

} // namespace troupe::tools::doctor
