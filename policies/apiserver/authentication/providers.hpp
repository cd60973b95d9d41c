#pragma once
#include "policies/apiserver/authentication/issuer.hpp"
#include "policies/apiserver/routing/destination.hpp"

namespace troupe::policies::authentication {

struct review_webhook {
  routing::destination to;
  std::string token; ///< by which the API server proves itself; may be empty
  std::string version;
  api::duration keep_consent, keep_refusal; ///< how long an answer counts
};

/// Who else is asked about users and their rights.
struct providers {
  std::vector<issuer> issuers;
  std::vector<std::string> algorithms; ///< that their tokens may be signed with; empty: all of RSA and ECDSA
  std::optional<review_webhook> of_tokens, of_access;
};

} // namespace troupe::policies::authentication
