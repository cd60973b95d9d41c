#include "actors/framework/base/envelope.hpp"
#include <boost/core/demangle.hpp>
#include <caf/detail/message_data.hpp>
#include <caf/sec.hpp>
#include <caf/type_erased_value.hpp>

namespace troupe::actors::internal {

/// One allocation holds this object, then a pointer to each field, then the fields.
class envelope final : public caf::detail::message_data {
public:
  /// `types` must outlive the envelope.
  static envelope* allocate(std::span<const field_type* const> types) {
    auto bytes = sizeof(envelope) + types.size() * sizeof(void*);
    for (const auto* type : types)
      bytes += padded(type->size);
    return new (::operator new(bytes)) envelope(types);
  }
  static void operator delete(void* memory) { ::operator delete(memory); }

  envelope(const envelope&) = delete;
  envelope& operator=(const envelope&) = delete;
  ~envelope() override {
    for (std::size_t i = 0; i < constructed_; ++i)
      types_[i]->destroy(fields()[i]);
  }

  std::size_t size() const noexcept override { return types_.size(); }
  std::uint32_t type_token() const noexcept override { return token_; }
  caf::rtti_pair type(std::size_t i) const noexcept override { return types_[i]->rtti; }
  const void* get(std::size_t i) const noexcept override { return fields()[i]; }
  void* get_mutable(std::size_t i) override { return fields()[i]; }
  caf::error save(std::size_t i, caf::serializer& sink) const override { return types_[i]->save(get(i), sink); }
  /// CAF reads a remote message into a class of its own, never into an envelope.
  caf::error load(std::size_t, caf::deserializer&) override { return caf::sec::invalid_argument; }

  std::string stringify(std::size_t i) const override {
    const auto& type = *types_[i];
    return type.to_string ? type.to_string(get(i)) : boost::core::demangle(type.rtti.second->name());
  }

  message_data* copy() const override { return copy_of(0, size()).release(); }
  caf::type_erased_value_ptr copy(std::size_t i) const override;

private:
  friend class envelope_builder;

  explicit envelope(std::span<const field_type* const> types) : types_(types) {
    auto* next = reinterpret_cast<std::byte*>(fields() + types.size());
    for (std::size_t i = 0; i < types.size(); ++i) {
      fields()[i] = next;
      next += padded(types[i]->size);
      token_ = caf::add_to_type_token(token_, types[i]->rtti.first);
    }
  }

  static std::size_t padded(std::size_t size) { return (size + field_alignment - 1) & ~(field_alignment - 1); }
  void** fields() const {
    return reinterpret_cast<void**>(reinterpret_cast<std::byte*>(const_cast<envelope*>(this)) + sizeof(envelope));
  }

  caf::intrusive_ptr<envelope> copy_of(std::size_t first, std::size_t count) const {
    caf::intrusive_ptr<envelope> out(allocate(types_.subspan(first, count)), false);
    for (auto& i = out->constructed_; i < count; ++i)
      types_[first + i]->copy(out->fields()[i], get(first + i));
    return out;
  }

  std::span<const field_type* const> types_;
  std::size_t constructed_ = 0;
  std::uint32_t token_ = caf::make_type_token<>();
};

namespace {

/// A copy of one field. CAF makes these before a handler may modify a message that has other readers.
class field_copy final : public caf::type_erased_value {
public:
  explicit field_copy(caf::intrusive_ptr<envelope> single) : single_(std::move(single)) {}

  void* get_mutable() override { return single_->get_mutable(0); }
  caf::error load(caf::deserializer& source) override { return single_->load(0, source); }
  caf::rtti_pair type() const override { return single_->type(0); }
  const void* get() const override { return single_->get(0); }
  caf::error save(caf::serializer& sink) const override { return single_->save(0, sink); }
  std::string stringify() const override { return single_->stringify(0); }
  caf::type_erased_value_ptr copy() const override { return single_->copy(0); }

private:
  caf::intrusive_ptr<envelope> single_;
};

} // namespace

caf::type_erased_value_ptr envelope::copy(std::size_t i) const { return std::make_unique<field_copy>(copy_of(i, 1)); }

envelope_builder::envelope_builder(std::span<const field_type* const> types) : envelope_(envelope::allocate(types)) {}

envelope_builder::~envelope_builder() { delete envelope_; }

void* envelope_builder::next_field() const { return envelope_->fields()[envelope_->constructed_]; }

void envelope_builder::field_constructed() { ++envelope_->constructed_; }

caf::message envelope_builder::finish() {
  return caf::message(caf::detail::message_data::cow_ptr(std::exchange(envelope_, nullptr), false));
}

} // namespace troupe::actors::internal
