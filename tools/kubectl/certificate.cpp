#include "tools/kubectl/verbs.hpp"

// Approves and denies CertificateSigningRequests.

namespace troupe::tools::kubectl {

namespace {

void add_approval_condition(session& s, item& request, bool approve) {
  const std::string type = approve ? "Approved" : "Denied", opposite = approve ? "Denied" : "Approved";
  if (request["status.conditions"].item_with("type", opposite))
    fail("certificate signing request {} is already {}", quote(request.name), opposite);
  if (!request["status.conditions"].item_with("type", type))
    array_place(request.object, "status.conditions")
        .push_back(json::object{{"type", type},
                                {"status", "True"},
                                {"reason", approve ? "KubectlApprove" : "KubectlDeny"},
                                {"message", fmt::format("This CSR was {} by kubectl {}.", lower(type), s.command)},
                                {"lastUpdateTime", api::format_time(now())}});
  else if (!s.flags.on("force"))
    return;
  request.object = s.server().send("PUT", request.path("approval"), request.object);
}

void decide_requests(session& s, bool approve) {
  constexpr int conflicts_max = 10;
  printer out(s);
  auto operands = s.flags.operands;
  if (operands.empty() && !s.flags.given("filename"))
    fail("one or more CSRs must be specified as <name> or -f <filename>");
  for (auto& name : operands)
    if (!has(name, "/")) name.insert(0, "certificatesigningrequests.certificates.k8s.io/");
  for (auto& request : named_items(s, operands))
    s.attempt([&] {
      if (request.type.kind_name() != "certificatesigningrequest.certificates.k8s.io")
        fail("can only handle CertificateSigningRequest objects, got {}", request.type.kind);
      for (int conflicts = 0;; ++conflicts) {
        try {
          request.object = s.server().get(request.path());
          add_approval_condition(s, request, approve);
          return out.print(request.object, approve ? "approved" : "denied");
        } catch (const failure& why) {
          if (why.code != 409 || conflicts == conflicts_max) throw;
        }
      }
    });
}

} // namespace

void add_certificate(commands& to) {
  to.push_back({"certificate", "COMMAND", "Approve or deny CertificateSigningRequests", "approve jo", ""});
  to.push_back({"certificate approve", "NAME...", "Approve a CertificateSigningRequest", "jo\n-f request.yaml",
                "@print @files force#certificate", [](session& s) { decide_requests(s, true); }});
  to.push_back({"certificate deny", "NAME...", "Deny a CertificateSigningRequest", "jo",
                "@print @files force#certificate", [](session& s) { decide_requests(s, false); }});
}

} // namespace troupe::tools::kubectl
