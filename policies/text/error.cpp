#include "policies/text/error.hpp"
#include <cerrno>
#include <optional>
#include <ostream>
#include <system_error>

namespace troupe {

namespace {

error_code code_of_errno(int number) {
  switch (number) {
  case EINVAL:
    return error_code::invalid_argument;
  case ENOENT:
  case ENODEV:
  case ESRCH:
    return error_code::not_found;
  case EEXIST:
    return error_code::already_exists;
  case EADDRINUSE:
  case EBUSY:
    return error_code::in_use;
  case EACCES:
  case EPERM:
    return error_code::permission_denied;
  case EDQUOT:
  case ENOSPC:
    return error_code::no_space;
  case ENOSYS:
  case EOPNOTSUPP:
    return error_code::unsupported;
  case EAGAIN:
  case ECONNREFUSED:
    return error_code::unavailable;
  case ETIMEDOUT:
    return error_code::timed_out;
  case ECANCELED:
    return error_code::canceled;
  default:
    return error_code::unknown;
  }
}

} // namespace

struct error::details {
  error_code code;
  std::string message;
  std::optional<error> cause;
};

error::error(std::string message) : error(error_code::unknown, std::move(message)) {}

error::error(const char* message) : error(error_code::unknown, message) {}

error::error(error_code code, std::string message)
    : details_(std::make_shared<details>(details{code, std::move(message), std::nullopt})) {}

error::error(std::string_view context, const error& cause)
    : details_(std::make_shared<details>(details{cause.code(), fmt::format("{}: {}", context, cause), cause})) {}

error error::from_errno(std::string_view context, int number) {
  return {context, error(code_of_errno(number), std::generic_category().message(number))};
}

error::error(const error&) noexcept = default;
error::error(error&& other) noexcept { *this = other; }
error& error::operator=(const error&) noexcept = default;
error& error::operator=(error&& other) noexcept { return *this = other; }
error::~error() = default;

error_code error::code() const noexcept { return details_->code; }

const std::string& error::message() const noexcept { return details_->message; }

const error* error::cause() const noexcept {
  const auto& inner = details_->cause;
  return inner ? &*inner : nullptr;
}

bool error::operator==(const error& other) const noexcept {
  return code() == other.code() && message() == other.message();
}

std::ostream& operator<<(std::ostream& out, const error& value) { return out << value.message(); }

tl::unexpected<error> failure(const error& reason) { return tl::unexpected<error>(reason); }

tl::unexpected<error> failure(error_code code, std::string message) { return failure(error(code, std::move(message))); }

tl::unexpected<error> failure(std::string_view context, const error& cause) { return failure(error(context, cause)); }

} // namespace troupe

fmt::format_context::iterator fmt::formatter<troupe::error>::format(const troupe::error& value,
                                                                    fmt::format_context& context) const {
  return formatter<std::string_view>::format(value.message(), context);
}
