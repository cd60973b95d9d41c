#pragma once
#include "policies/api/json.hpp"
#include <boost/version.hpp>
#include <cstddef>

/// Lets a document point to the equal values and keys of another one, its model, instead of having copies.
///
/// Boost.JSON has no shared values, so a borrowed value is a bitwise copy of the model's. That is valid only for
/// documents in a `document_memory`: they never change, their destructors never run, and their resource is not counted.
namespace troupe::api {

/// Borrowing relies on the layout of Boost.JSON. Add a version after this file's tests and those of `object_pool` have
/// passed with it under the sanitizers. With any other version, the functions below must not be called.
inline constexpr bool can_share_documents = BOOST_VERSION == 108100 || BOOST_VERSION == 108300;

/// Bytes of memory that a document needs, without and with borrowing.
struct footprint {
  std::size_t whole = 0, own = 0;
};

/// Replaces each value in `draft` by that of `model` if they are identical. `draft` must be in a monotonic resource,
/// so that it does not destroy them. `model` may be null.
footprint borrow_values(json::object& draft, const json::object* model);

/// Copies the result of `borrow_values` into the `document_memory` that is being filled. The copy still borrows those
/// values, and also the keys that `model` has.
[[nodiscard]] json::object copy_own_values(const json::object& draft, const json::object& model);

} // namespace troupe::api
