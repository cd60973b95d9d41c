#include "net/owned/tree_copy.hpp"
#include <cerrno>
#include <stdexcept>

namespace troupe::net::owned {

error_or<copy_totals> tree_copy::run(copy_mode mode, const observer& proceed) {
  try {
    if (!writer_) {
      reader_ = std::make_unique<tree_reader>(from_, table_bytes_);
      require_call(::mkdir(to_.c_str(), 0700) == 0 || errno == EEXIST, "create", to_);
      writer_ = std::make_unique<tree_writer>(to_, false, table_bytes_);
    }
    for (reader_->start(mode); !reader_->done();) {
      const auto change = reader_->next();
      writer_->apply(change);
      if (change.type == tree_change::kind::create) reader_->try_reflink(writer_->descriptor());
      if (proceed && !proceed(reader_->totals())) throw std::runtime_error("the copy of " + from_ + " was stopped");
    }
    if (!reader_->is_in_place()) throw std::runtime_error(from_ + " was moved or deleted during the copy");
    return reader_->totals();
  } catch (const std::runtime_error& error) {
    reader_.reset();
    writer_.reset();
    return failure(std::string(error.what()));
  }
}

error_or<> tree_copy::sync() {
  if (!writer_) return tl::unexpected(to_ + " is not a complete copy");
  try {
    writer_->sync();
    return {};
  } catch (const std::runtime_error& error) {
    return failure(std::string(error.what()));
  }
}

} // namespace troupe::net::owned
