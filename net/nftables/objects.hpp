#pragma once
#include <cstdint>
#include <libnftnl/chain.h>
#include <libnftnl/expr.h>
#include <libnftnl/rule.h>
#include <libnftnl/set.h>
#include <libnftnl/table.h>
#include <memory>
#include <new>
#include <string_view>

/// Owners for the objects of libnftnl.
namespace troupe::net::nftables {

struct object_deleter {
  void operator()(nftnl_table* object) const { nftnl_table_free(object); }
  void operator()(nftnl_chain* object) const { nftnl_chain_free(object); }
  void operator()(nftnl_rule* object) const { nftnl_rule_free(object); }
  void operator()(nftnl_set* object) const { nftnl_set_free(object); }
};
template <class Object> using object_ptr = std::unique_ptr<Object, object_deleter>;

template <class Object> Object* allocated(Object* object) {
  if (object == nullptr) throw std::bad_alloc();
  return object;
}

template <class Object> object_ptr<Object> owner_of(Object* object) { return object_ptr<Object>(allocated(object)); }

/// Returns an attribute through a getter such as `nftnl_expr_get`, or nothing if it is unset.
template <class Getter, class Object> std::string_view attribute_bytes(Getter get, Object* object, std::uint16_t id) {
  std::uint32_t size = 0;
  const auto* data = static_cast<const char*>(get(object, id, &size));
  return data == nullptr ? std::string_view() : std::string_view(data, size);
}

/// Calls `each` with the expressions of a rule, in their order.
template <class Function> void for_expressions(nftnl_rule* rule, Function each) {
  const std::unique_ptr<nftnl_expr_iter, void (*)(nftnl_expr_iter*)> iterator(allocated(nftnl_expr_iter_create(rule)),
                                                                              nftnl_expr_iter_destroy);
  while (const auto* expression = nftnl_expr_iter_next(iterator.get()))
    each(std::string_view(nftnl_expr_get_str(expression, NFTNL_EXPR_NAME)), expression);
}

} // namespace troupe::net::nftables
