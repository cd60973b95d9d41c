#include "policies/api/cel/parser.hpp"
#include "policies/api/cel/diagnostics.hpp"
#include "policies/api/cel/lexer.hpp"
#include "policies/api/cel/syntax.hpp"
#include "policies/api/cel/text.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cel {

/// The loop or test of presence that a call stands for, or the call itself. Throws a `diagnostic`.
[[nodiscard]] node_ptr expand_macro(node_ptr call);

namespace {

struct macro {
  std::string_view name;
  std::size_t variables, expressions;
  loop_kind loop;
};

constexpr macro loop_macros[] = {
    {"all", 1, 1, loop_kind::all},
    {"all", 2, 1, loop_kind::all},
    {"exists", 1, 1, loop_kind::exists},
    {"exists", 2, 1, loop_kind::exists},
    {"exists_one", 1, 1, loop_kind::exists_one},
    {"exists_one", 2, 1, loop_kind::exists_one},
    {"existsOne", 1, 1, loop_kind::exists_one},
    {"existsOne", 2, 1, loop_kind::exists_one},
    {"filter", 1, 1, loop_kind::filter},
    {"map", 1, 1, loop_kind::to_list},
    {"map", 1, 2, loop_kind::to_list},
    {"transformList", 2, 1, loop_kind::to_list},
    {"transformList", 2, 2, loop_kind::to_list},
    {"transformMap", 2, 1, loop_kind::to_map},
    {"transformMap", 2, 2, loop_kind::to_map},
    {"transformMapEntry", 2, 1, loop_kind::to_entries},
    {"transformMapEntry", 2, 2, loop_kind::to_entries},
    {"sortBy", 1, 1, loop_kind::sort_by},
    {"optMap", 1, 1, loop_kind::optional_map},
    {"optFlatMap", 1, 1, loop_kind::optional_flat_map},
};

void make_loop(node& call, const macro& found) {
  for (std::size_t i = 1; i <= found.variables; ++i) {
    const auto& argument = *call.children[i];
    if (argument.what != node_kind::name)
      throw diagnostic{argument.offset, call.name == "map" || call.name == "filter" ? "argument is not an identifier"
                                                                                    : "argument must be a simple name"};
    if (i == 2 && argument.name == call.loop_variables[0])
      throw diagnostic{argument.offset, "duplicate variable name: " + argument.name};
    call.loop_variables.push_back(argument.name);
  }
  call.children.erase(call.children.begin() + 1, call.children.begin() + 1 + std::ptrdiff_t(found.variables));
  call.what = node_kind::loop;
  call.loop = found.loop;
}

} // namespace

node_ptr expand_macro(node_ptr call) {
  if (!call->has_receiver) {
    if (call->name != "has" || call->children.size() != 1) return call;
    auto test = std::move(call->children[0]);
    if (test->what != node_kind::select || test->optional_select)
      throw diagnostic{test->offset, "invalid argument to has() macro"};
    test->what = node_kind::presence;
    test->offset = call->offset;
    return test;
  }
  for (const auto& each : loop_macros) {
    if (each.name != call->name || call->children.size() != 1 + each.variables + each.expressions) continue;
    make_loop(*call, each);
    break;
  }
  return call;
}

namespace {

constexpr std::size_t source_max = 100'000;
constexpr int height_max = 250;

/// How tightly a binary operator binds; 0 for any other token.
int precedence_of(const token& t) {
  if (t.kind != token_kind::symbol) return 0;
  if (t.text == "*" || t.text == "/" || t.text == "%") return 3;
  if (t.text == "+" || t.text == "-") return 2;
  return t.text[0] == '<' || t.text[0] == '>' || t.text.ends_with('=') || t.text == "in" ? 1 : 0;
}

node_ptr new_node(node_kind what, std::size_t offset, std::string_view name = {}) {
  auto n = std::make_unique<node>();
  n->what = what;
  n->offset = std::uint32_t(offset);
  n->name = name;
  return n;
}

node_ptr new_text(std::size_t offset, std::string_view content, kind k) {
  auto n = new_node(node_kind::literal, offset, content);
  n->constant = text_value(n->name, k);
  return n;
}

void adopt(node& parent, node_ptr child) {
  parent.height = std::max(parent.height, std::uint16_t(child->height + 1));
  if (parent.height > height_max) throw diagnostic{nowhere, "max recursion depth exceeded"};
  parent.children.push_back(std::move(child));
}

node_ptr node_above(node_ptr child, node_kind what, std::size_t offset, std::string_view name = {}) {
  auto n = new_node(what, offset, name);
  adopt(*n, std::move(child));
  return n;
}

class parser {
public:
  explicit parser(std::string_view source) : tokens_(tokenize(source)) {}

  node_ptr whole() {
    auto root = expression();
    if (peek().kind != token_kind::end) unexpected("<EOF>", peek(1).kind == token_kind::end);
    return root;
  }

private:
  const token& peek(std::size_t ahead = 0) const { return tokens_[std::min(at_ + ahead, tokens_.size() - 1)]; }
  const token& take() { return tokens_[at_++]; }
  bool sees(std::string_view symbol, std::size_t ahead = 0) const {
    return peek(ahead).kind == token_kind::symbol && peek(ahead).text == symbol;
  }
  bool accept(std::string_view symbol) { return sees(symbol) && (++at_, true); }
  bool sees_signed_number() const {
    return sees("-") && (peek(1).kind == token_kind::int_number || peek(1).kind == token_kind::double_number);
  }

  [[noreturn]] void unexpected(std::string_view wanted, bool extraneous = false) const {
    throw diagnostic{peek().offset, fmt::format("Syntax error: {} input '{}' expecting {}",
                                                extraneous ? "extraneous" : "mismatched", peek().text, wanted)};
  }

  void expect(std::string_view symbol) {
    if (accept(symbol)) return;
    if (peek().kind == token_kind::end && (symbol == ")" || symbol == "]"))
      throw diagnostic{peek().offset, fmt::format("Syntax error: missing '{}' at '<EOF>'", symbol)};
    unexpected(fmt::format("'{}'", symbol), sees(symbol, 1));
  }

  const token& identifier() {
    if (peek().kind != token_kind::name) unexpected("IDENTIFIER");
    return take();
  }

  node_ptr expression() {
    if (++depth_ > height_max)
      throw diagnostic{nowhere, fmt::format("expression recursion limit exceeded: {}", height_max)};
    auto n = logical(node_kind::disjunction);
    if (sees("?")) {
      n = node_above(std::move(n), node_kind::conditional, take().offset, "_?_:_");
      adopt(*n, logical(node_kind::disjunction));
      expect(":");
      adopt(*n, expression());
    }
    --depth_;
    return n;
  }

  node_ptr logical(node_kind what) {
    const bool any = what == node_kind::disjunction;
    const std::string_view symbol = any ? "||" : "&&";
    auto n = any ? logical(node_kind::conjunction) : binary(1);
    if (!sees(symbol)) return n;
    n = node_above(std::move(n), what, peek().offset);
    while (accept(symbol))
      adopt(*n, any ? logical(node_kind::conjunction) : binary(1));
    return n;
  }

  node_ptr binary(int least) {
    auto n = unary();
    while (precedence_of(peek()) >= least) {
      const auto& op = take();
      n = node_above(std::move(n), node_kind::call, op.offset, op.text == "in" ? "@in" : fmt::format("_{}_", op.text));
      adopt(*n, binary(precedence_of(op) + 1));
    }
    return n;
  }

  node_ptr unary() {
    if (sees_signed_number() || (!sees("!") && !sees("-"))) return member();
    const auto& op = peek();
    bool odd = false;
    while (accept(op.text))
      odd = !odd;
    return odd ? node_above(member(), node_kind::call, op.offset, op.text == "!" ? "!_" : "-_") : member();
  }

  node_ptr member() {
    for (auto n = primary();;) {
      if (sees(".")) {
        n = selection(std::move(n));
      } else if (sees("[")) {
        const auto offset = take().offset;
        n = node_above(std::move(n), node_kind::call, offset, accept("?") ? "_[?_]" : "_[_]");
        adopt(*n, expression());
        expect("]");
      } else if (sees("{") && !qualified_name(*n).empty()) {
        n = entries(new_node(node_kind::object, take().offset, qualified_name(*n)));
      } else {
        return n;
      }
    }
  }

  node_ptr selection(node_ptr operand) {
    const auto offset = take().offset;
    const bool optional = accept("?");
    if (peek().kind != token_kind::name)
      throw diagnostic{peek().offset, fmt::format("Syntax error: no viable alternative at input '.{}'",
                                                  peek().kind == token_kind::end ? "" : peek().text)};
    auto n = node_above(std::move(operand), node_kind::select, offset, take().text);
    n->optional_select = optional;
    if (optional || !sees("(")) return n;
    n->has_receiver = true;
    return arguments(std::move(n));
  }

  node_ptr arguments(node_ptr call) {
    call->what = node_kind::call;
    call->offset = std::uint32_t(take().offset);
    if (!sees(")")) {
      do
        adopt(*call, expression());
      while (accept(","));
    }
    expect(")");
    return expand_macro(std::move(call));
  }

  node_ptr elements(node_ptr list) {
    if (sees(",") && sees("]", 1)) ++at_;
    while (!sees("]")) {
      const bool optional = accept("?");
      adopt(*list, expression());
      list->children.back()->optional_entry = optional;
      if (!accept(",")) break;
    }
    if (!accept("]")) unexpected("{']', ','}");
    return list;
  }

  node_ptr entries(node_ptr n) {
    if (sees(",") && sees("}", 1)) ++at_;
    while (!sees("}")) {
      const bool optional = accept("?");
      const auto colon = peek(1).offset;
      adopt(*n, n->what == node_kind::map ? expression() : new_text(colon, identifier().text, kind::string));
      expect(":");
      adopt(*n, expression());
      n->children.back()->optional_entry = optional;
      if (!accept(",")) break;
    }
    if (!accept("}")) unexpected("{'}', ','}");
    return n;
  }

  node_ptr number() {
    auto n = new_node(node_kind::literal, peek().offset);
    const bool negative = accept("-");
    const auto& t = take();
    if (t.kind == token_kind::double_number) {
      const auto real = parse_double(t.text);
      if (!real) throw diagnostic{n->offset, "invalid double literal"};
      n->constant = double_value(negative ? -*real : *real);
      return n;
    }
    const bool natural = t.kind == token_kind::uint_number, hex = t.text.starts_with("0x");
    const auto digits = t.text.substr(0, t.text.size() - natural).substr(hex ? 2 : 0);
    const auto magnitude = parse_integer<std::uint64_t>(digits, hex ? 16 : 10);
    if (!magnitude || (!natural && *magnitude > std::uint64_t(INT64_MAX) + negative))
      throw diagnostic{n->offset, natural ? "invalid uint literal" : "invalid int literal"};
    n->constant = natural ? uint_value(*magnitude) : int_value(std::int64_t(negative ? 0 - *magnitude : *magnitude));
    return n;
  }

  node_ptr name_or_call() {
    const bool rooted = accept(".");
    const auto& word = identifier();
    if (is_reserved(word.text)) throw diagnostic{word.offset, fmt::format("reserved identifier: {}", word.text)};
    auto n = new_node(node_kind::name, word.offset, word.text);
    if (sees("(")) return arguments(std::move(n));
    if (rooted) n->name.insert(0, 1, '.');
    return n;
  }

  node_ptr primary() {
    const auto& t = peek();
    if (t.kind == token_kind::name || sees(".")) return name_or_call();
    if (t.kind == token_kind::string) return new_text(t.offset, take().content, kind::string);
    if (t.kind == token_kind::bytes) return new_text(t.offset, take().content, kind::bytes);
    if ((t.kind != token_kind::symbol && t.kind != token_kind::end) || sees_signed_number()) return number();
    if (accept("[")) return elements(new_node(node_kind::list, t.offset));
    if (accept("{")) return entries(new_node(node_kind::map, t.offset));
    if (accept("(")) {
      auto inner = expression();
      expect(")");
      return inner;
    }
    auto n = new_node(node_kind::literal, t.offset);
    if (accept("true") || accept("false"))
      n->constant = bool_value(t.text == "true");
    else if (!accept("null"))
      unexpected("{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, "
                 "IDENTIFIER}");
    return n;
  }

  std::vector<token> tokens_;
  std::size_t at_ = 0;
  int depth_ = 0;
};

} // namespace

node_ptr parse(std::string_view source) {
  if (!is_utf8(source)) throw diagnostic{nowhere, "expression is not valid UTF-8"};
  if (const auto size = count_characters(source); size > source_max)
    throw diagnostic{nowhere,
                     fmt::format("expression code point size exceeds limit: size: {}, limit {}", size, source_max)};
  return parser(source).whole();
}

std::string qualified_name(const node& n) {
  if (n.what == node_kind::name) return n.name;
  if (n.what != node_kind::select || n.optional_select) return "";
  auto name = qualified_name(*n.children[0]);
  if (!name.empty()) name.append(".").append(n.name);
  return name;
}

} // namespace troupe::policies::cel
