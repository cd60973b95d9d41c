#pragma once
#include "policies/text/base64.hpp"
#include <string>

/// DER in base64. The certificates have the key of `ed25519_stub`, and start at 2026-01-01T12:00:00Z.
namespace troupe::policies::trust {

inline const std::string ed25519_stub =
    "MH8wMwIBADAAMCowBQYDK2VwAyEAFenA2H40/KOyrQvIF4eb3haowkBP0b1Xts02hrEmkZGgADAFBgMrZXADQQCxUV4VXiVHWnYEB5swCCkw"
    "M77uk6YAnEhtErjTPoHoR4OYFhhw6hoREbE267FuDFSe660po+kUwjx+0xxow4sJ";
inline const std::string p224_stub =
    "MIGmMFcCAQAwADBOMBAGByqGSM49AgEGBSuBBAAhAzoABA5lzpXvl0079T3TCftvBUBuCsGbWTNtLu8n/j7ZJSw3N+j2LTPJBg0kawq8KBtM"
    "Qhj4ImBtWGSxoAAwCgYIKoZIzj0EAwIDPwAwPAIcBn34AIw+uMJLyof92nsTMe9XfVKQ0vnoBeAwZgIcNQWz/muB0pAT0/5FTMm649NU7IBv"
    "XvNbNhnggA==";
/// Valid for two hours, for a.io
inline const std::string good_leaf =
    "MIHZMIGMoAMCAQICAQEwBQYDK2VwMAwxCjAIBgNVBAMMAWEwHhcNMjYwMTAxMTIwMDAwWhcNMjYwMTAxMTQwMDAwWjAMMQowCAYDVQQDDAFh"
    "MCowBQYDK2VwAyEAFenA2H40/KOyrQvIF4eb3haowkBP0b1Xts02hrEmkZGjEzARMA8GA1UdEQQIMAaCBGEuaW8wBQYDK2VwA0EA2+BBrz9a"
    "5oF+9yizzepK/o3ZbQtdr3PM8e78heVwny6lsdZQXA6vzQesLu7cqakyJHmo72GXPZWR08B+3wJvCQ==";
/// Valid for 50 minutes, for a..io
inline const std::string bad_leaf =
    "MIHaMIGNoAMCAQICAQEwBQYDK2VwMAwxCjAIBgNVBAMMAWEwHhcNMjYwMTAxMTIwMDAwWhcNMjYwMTAxMTI1MDAwWjAMMQowCAYDVQQDDAFh"
    "MCowBQYDK2VwAyEAFenA2H40/KOyrQvIF4eb3haowkBP0b1Xts02hrEmkZGjFDASMBAGA1UdEQQJMAeCBWEuLmlvMAUGAytlcANBAFw65iz+"
    "lW5ND3xOnd23n3Twx8WrheFuszdlRViDphLam+dkIbRgplCsrTK5xpAOSNqKxzEWjMr652P7jQl1FQM=";

inline std::string sample_der(const std::string& sample) { return troupe::text::decode_base64(sample).value_or(""); }

} // namespace troupe::policies::trust
