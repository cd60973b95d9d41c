#include "policies/apiserver/routing/proxy_links.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <utility>

namespace troupe::policies::routing {

namespace {

/// The attributes of HTML that hold a link.
constexpr std::pair<std::string_view, std::string_view> link_attributes[] = {
    {"a", "href"},          {"applet", "codebase"}, {"area", "href"},       {"audio", "src"},
    {"base", "href"},       {"blockquote", "cite"}, {"body", "background"}, {"button", "formaction"},
    {"command", "icon"},    {"del", "cite"},        {"embed", "src"},       {"form", "action"},
    {"frame", "longdesc"},  {"frame", "src"},       {"head", "profile"},    {"html", "manifest"},
    {"iframe", "longdesc"}, {"iframe", "src"},      {"img", "longdesc"},    {"img", "src"},
    {"img", "usemap"},      {"input", "src"},       {"input", "usemap"},    {"input", "formaction"},
    {"ins", "cite"},        {"link", "href"},       {"object", "classid"},  {"object", "codebase"},
    {"object", "data"},     {"object", "usemap"},   {"q", "cite"},          {"script", "src"},
    {"source", "src"},      {"video", "poster"},    {"video", "src"}};

constexpr std::string_view html_blanks = " \t\r\n\f";

struct url_parts {
  std::string_view origin; ///< scheme and host with their marks
  std::string_view host, path, rest;
};

url_parts take_apart(std::string_view url) {
  url_parts out;
  auto slashes = url.find("//");
  const bool with_host = slashes == 0 || (slashes != url.npos && slashes > 1 && url[slashes - 1] == ':' &&
                                          url.find_first_of("/?#") == slashes);
  std::size_t at = 0;
  if (with_host) {
    at = std::min(url.find_first_of("/?#", slashes + 2), url.size());
    out.host = url.substr(slashes + 2, at - slashes - 2);
    out.origin = url.substr(0, at);
  }
  auto end = std::min(url.find_first_of("?#", at), url.size());
  out.path = url.substr(at, end - at);
  out.rest = url.substr(end);
  return out;
}

/// Copies a page and changes links on the way.
class rewriter {
public:
  rewriter(std::string_view in, const proxy_links& links) : in_(in), links_(links) { out_.reserve(in.size() + 256); }

  std::string run() {
    while (at_ < in_.size()) {
      auto tag = in_.find('<', at_);
      copy_to(std::min(tag, in_.size()));
      if (tag == in_.npos) break;
      if (in_.substr(at_).starts_with("<!--"))
        copy_behind("-->");
      else if (at_ + 1 < in_.size() && text::is_letter(in_[at_ + 1]))
        open_tag();
      else
        copy_to(at_ + 1);
    }
    return std::move(out_);
  }

private:
  void copy_to(std::size_t end) {
    out_.append(in_.substr(at_, end - at_));
    at_ = end;
  }
  void copy_behind(std::string_view mark) {
    auto found = in_.find(mark, at_);
    copy_to(found == in_.npos ? in_.size() : found + mark.size());
  }
  void copy_while(std::string_view set) { copy_to(std::min(in_.find_first_not_of(set, at_), in_.size())); }
  std::string_view word(std::string_view ends) {
    return in_.substr(at_, std::min(in_.find_first_of(ends, at_), in_.size()) - at_);
  }

  void open_tag() {
    copy_to(at_ + 1);
    const auto tag = text::lower(word(" \t\r\n\f/>"));
    copy_to(at_ + tag.size());
    for (;;) {
      copy_while(" \t\r\n\f/");
      if (at_ >= in_.size()) return;
      if (in_[at_] == '>') break;
      attribute(tag);
    }
    copy_to(at_ + 1);
    // What is inside is no HTML.
    if (tag == "script" || tag == "style")
      while (at_ < in_.size() && !closes(tag))
        copy_to(std::min(in_.find('<', at_ + 1), in_.size()));
  }
  [[nodiscard]] bool closes(const std::string& tag) const {
    return in_[at_] == '<' && text::lower(in_.substr(at_, tag.size() + 2)) == "</" + tag;
  }

  void attribute(const std::string& tag) {
    const auto name = text::lower(word(" \t\r\n\f/>="));
    // An equals sign in front belongs to the name.
    copy_to(at_ + std::max<std::size_t>(name.size(), 1));
    const auto value = in_.find_first_not_of(html_blanks, at_);
    if (value == in_.npos || in_[value] != '=') return;
    copy_to(value + 1);
    copy_while(html_blanks);
    if (at_ >= in_.size()) return;
    const char quote = in_[at_];
    const bool quoted = quote == '"' || quote == '\'';
    if (quoted) copy_to(at_ + 1);
    const auto text = quoted ? word({&quote, 1}) : word(" \t\r\n\f>");
    const bool link = std::ranges::find(link_attributes, std::pair<std::string_view, std::string_view>(tag, name)) !=
                      std::end(link_attributes);
    if (link)
      out_ += links_.link(text);
    else
      out_.append(text);
    at_ += text.size();
    if (quoted && at_ < in_.size()) copy_to(at_ + 1);
  }

  std::string_view in_;
  const proxy_links& links_;
  std::string out_;
  std::size_t at_ = 0;
};

} // namespace

std::string proxy_links::link(std::string_view url) const {
  const auto found = take_apart(url);
  const bool elsewhere = !found.host.empty() && found.host != backend_ && found.host != asked_;
  if (elsewhere || !found.path.starts_with('/')) return std::string(url);
  std::string out;
  if (found.host == asked_) out = found.origin;
  if (!found.path.starts_with(prefix_)) out += prefix_;
  return out.append(found.path).append(found.rest);
}

std::string proxy_links::page(std::string_view html) const { return rewriter(html, *this).run(); }

} // namespace troupe::policies::routing
