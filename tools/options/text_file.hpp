#pragma once
#include "net/user_files/text_file.hpp"

namespace troupe::tools {

using net::user_files::read_bytes;
using net::user_files::read_or_empty;
using net::user_files::read_pem;
using net::user_files::read_text;
using net::user_files::read_word;
using net::user_files::text_file_max;

} // namespace troupe::tools
