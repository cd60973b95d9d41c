#include "policies/api/cli/failure.hpp"
#include "policies/api/cli/go_template.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::kubectl {
namespace {

std::string by_template(std::string_view source) {
  return render_go_template(parse_json(R"({"list":[1,2,3],"map":{"b":"eA==","a.b":"y"},"empty":[]})"), source);
}

TEST(KubectlGoTemplate, Actions) {
  const std::pair<const char*, const char*> cases[] = {
      {"{{.map}} {{.none.deeper}}", "map[a.b:y b:eA==] <no value>"},
      {"{{range $i, $n := .list}}{{if eq $i 0}}a{{else if gt $n 2}}c{{else}}b{{end}}{{end}}", "abc"},
      {"{{if.map}}{{range.list}}<{{.}}>{{end}}{{end}}{{len$.list}}", "<1><2><3>3"},
      {"{{range 5}}{{if eq . 1}}{{continue}}{{else if eq . 3}}{{break}}{{end}}{{.}}{{end}}.", "02."},
      {"{{template `n` .list}}{{define `n`}}{{len $}}{{end}}{{block `b` 7}}{{.}}{{end}}", "37"},
      {"{{slice .list 1}} {{slice `abcd` 1 3}}", "[2 3] bc"},
      {"{{html `<'`}} {{js `<'`}} {{urlquery `a b&`}}", "&lt;&#39; \\u003C\\' a+b%26"},
      {"{{and .empty (index (.empty) 0) | len}} {{or 1 (gt .none 0)}} {{and 1 2 (len .list)}}", "0 1 3"},
      {"{{$x := 0}}{{range $x := .list}}{{$x := 7}}{{end}}{{$x}}{{range .list}}{{$x = .}}{{end}}{{$x}}", "03"},
      {"{{if $x := 0}}{{else}}{{$x}}{{end}}", "0"},
      {R"({{"\033[1m\x1b\u00e9\t\"\\"}})", "\033[1m\033\xc3\xa9\t\"\\"},
      {"{{range .empty}}x{{else}}none{{end}}", "none"},
      {"a {{- /* x */ -}} \n b{{\"\\n\"}}", "ab\n"},
      {"{{with .map}}{{.b | base64decode}}{{index . \"a.b\"}}{{len $.list}}{{end}}", "xy3"},
      {"{{$x := (index .list 1)}}{{printf \"%03d|%-3s|%q\" $x `a` .map.b}}", "002|a  |\"eA==\""},
      {"{{(or .none .map).b}} {{not (and 1 0)}} {{exists . \"map\" \"c\"}}", "eA== true false"}};
  for (const auto& [source, wanted] : cases)
    EXPECT_EQ(by_template(source), wanted) << source;
}

TEST(KubectlGoTemplate, Refusals) {
  for (const auto* wrong : {"{{.a", "{{if .list}}", "{{end}}", "{{nothing 1}}", "{{$y}}", "{{(.list}}", "{{eq 1}}",
                            "{{.a |}}", "{{index .list 3}}", "{{slice .list 2 1}}", "{{break}}", "{{template `n`}}",
                            "{{block `n` .}}{{template `n` .}}{{end}}", "{{if 1}}{{$x := 1}}{{end}}{{$x}}",
                            "{{$x = 1}}", "{{or 1 (len}}", R"({{"\x1"}})", R"({{"\q"}})", R"({{"\777"}})"})
    EXPECT_THROW(by_template(wrong), failure) << wrong;
}

} // namespace
} // namespace troupe::policies::kubectl
