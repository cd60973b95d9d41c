#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/text.hpp"
#include "policies/text/encoding.hpp"
#include <map>

namespace troupe::policies::kubectl {

namespace {

std::string invalid_object(const failure& refusal) {
  const auto details = view(refusal.status)["details"];
  if (!details) return "The request is invalid" + (refusal.message.empty() ? "" : ": " + refusal.message);
  auto out = details["kind"] || details["name"]
                 ? fmt::format("The {} {} is invalid", details["kind"], quote(details["name"].text()))
                 : "The request is invalid";
  words causes;
  for (const auto each : details["causes"].items())
    if (auto line = fmt::format("{}: {}", each["field"], each["message"]); !contains(causes, line))
      causes.push_back(line);
  if (causes.empty()) return out;
  return out + (causes.size() == 1 ? ": " : ": \n* ") + join(causes, "\n* ");
}

} // namespace

failure failure::of_answer(int code, std::string_view body) {
  boost::system::error_code error;
  failure out("");
  out.code = code;
  out.status = json::parse(body, error);
  if (view(out.status)["kind"] == "Status") {
    out.message = view(out.status)["message"].text();
    return out;
  }
  static const std::map<int, std::pair<const char*, const char*>> known{
      {400, {"BadRequest", "the server rejected our request for an unknown reason"}},
      {401, {"Unauthorized", "the server has asked for the client to provide credentials"}},
      {404, {"NotFound", "the server could not find the requested resource"}},
      {405, {"MethodNotAllowed", "the server does not allow this method on the requested resource"}},
      {503, {"ServiceUnavailable", "the server is currently unable to handle the request"}}};
  const auto found = known.find(code);
  out.status = json::object{{"reason", found != known.end() ? found->second.first : "InternalError"}};
  out.message = found != known.end()
                    ? found->second.second
                    : fmt::format("an error on the server ({}) has prevented the request from succeeding",
                                  quote(trim(text::first_bytes(body, 2048))));
  return out;
}

failure failure::verbatim(std::string text, int exit) {
  failure out(std::move(text), exit);
  out.bare = true;
  return out;
}

failure failure::during(std::string_view action, std::string_view source) const {
  auto out = *this;
  if (!source.empty() && !bare) out.message = fmt::format("error when {} {}: {}", action, quote(source), message);
  return out;
}

std::string failure::told(bool alone) const {
  const auto reason = view(status)["reason"].text();
  std::string out = message;
  if (code != 0 && reason == "Invalid" && alone)
    out = invalid_object(*this);
  else if (code != 0 && reason == "Unauthorized")
    out = "error: You must be logged in to the server (" + message + ")";
  else if (code != 0)
    out = "Error from server" + (reason.empty() ? "" : " (" + reason + ")") + ": " + message;
  else if (!bare && alone && !message.starts_with("error: "))
    out = "error: " + message;
  return out.empty() || out.ends_with('\n') ? out : out + '\n';
}

} // namespace troupe::policies::kubectl
