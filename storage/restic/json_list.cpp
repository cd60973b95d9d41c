#include "storage/restic/json_list.hpp"
#include "storage/restic/blob.hpp"

namespace troupe::storage::restic {

int json_list_reader::scan(char each) {
  if (std::exchange(is_escaped_, false)) return 0;
  if (each == '"') in_string_ = !in_string_;
  if (!in_string_) return static_cast<int>(each == '{') - static_cast<int>(each == '}');
  is_escaped_ = each == '\\';
  return 0;
}

void json_list_reader::add(std::string_view piece) {
  constexpr int element_depth = 2;
  std::size_t start = 0;
  for (std::size_t at = 0; at < piece.size(); ++at) {
    const int step = scan(piece[at]);
    if (step == 0) continue;
    depth_ += step;
    has_ended_ = depth_ == 0;
    if (step > 0 && depth_ == element_depth) start = at;
    if (step > 0 || depth_ != element_depth - 1) continue;
    append(piece.substr(start, at + 1 - start));
    end_element();
  }
  if (depth_ >= element_depth) append(piece.substr(start));
}

void json_list_reader::append(std::string_view part) {
  if (element_.size() + part.size() > element_bytes_max_) is_too_large_ = true;
  if (!is_too_large_) element_ += part;
}

void json_list_reader::end_element() {
  if (!std::exchange(is_too_large_, false)) {
    const auto element = api::parse_or_null(element_);
    if (!element.is_object()) throw damaged_repository("the repository has malformed JSON");
    visit_(element.get_object());
  }
  element_.clear();
}

void json_list_reader::finish() const {
  if (!has_ended_) throw damaged_repository("the repository has truncated JSON");
}

} // namespace troupe::storage::restic
