#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

namespace {

constexpr column status_columns[] = {
    {"Status", "string", "", 0, "Success or failure.",
     [](const row& r) { return json::value(string_at(r.body, {"status"})); }},
    {"Reason", "string", "", 0, "Machine-readable reason.",
     [](const row& r) { return json::value(string_at(r.body, {"reason"})); }},
    {"Message", "string", "", 0, "Human-readable message.",
     [](const row& r) { return json::value(string_at(r.body, {"message"})); }},
};

} // namespace

kind status_kind() { return {.columns = table_columns<status_columns>}; }

} // namespace troupe::policies::kinds
