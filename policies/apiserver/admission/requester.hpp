#pragma once
#include "policies/apiserver/interface/admission_attributes.hpp"

namespace troupe::policies::admission {

/// A request for a certificate names who asked for it; nobody can say so for somebody else.
void note_requester(const user& by, api::json::object& body);

} // namespace troupe::policies::admission
