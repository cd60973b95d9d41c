#pragma once
#include "policies/api/schema/yaml_reader.hpp"
#include <yaml.h>

namespace troupe::policies::schema {

[[nodiscard]] text_place place_of(const yaml_mark_t& mark);

/// The parser of libyaml, one event after the other. go-yaml was ported from it: it takes and refuses the same texts,
/// with the same words, but for one that is made up for here.
class yaml_events {
public:
  /// `bytes` must outlive it.
  explicit yaml_events(std::string_view bytes) : bytes_(bytes) { begin(); }
  yaml_events(const yaml_events&) = delete;
  yaml_events& operator=(const yaml_events&) = delete;
  ~yaml_events() { yaml_parser_delete(&parser_); }

  struct event : yaml_event_t {
    event() : yaml_event_t{} {}
    event(const event&) = delete;
    event& operator=(const event&) = delete;
    ~event() { yaml_event_delete(this); }
  };
  bool next(event& out);

  /// What `(*parser).fail` of go-yaml says.
  [[nodiscard]] yaml_fault fault() const;

private:
  void begin();
  bool resume_with_colons_masked();

  std::string_view bytes_;
  std::string masked_; ///< is read in place of the text once that was needed
  yaml_parser_t parser_{};
  std::size_t events_ = 0;
};

} // namespace troupe::policies::schema
