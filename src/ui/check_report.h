// What `dynamod check` prints. Pure.
#pragma once

#include <string>

#include "adapter/store.h"

namespace dynamod::cli {

// Text that quotes a file or a server, as one printable line of limited length.
[[nodiscard]] std::string report_line(std::string_view text);

// Lines of a name and a value; problems last.
[[nodiscard]] std::string check_table(const std::string& uri, const adapter::Fetched& fetched);
// {"ok", "uri", "digest", ..., "problems": [{"reason", "message"}]}
[[nodiscard]] std::string check_json(const std::string& uri, const adapter::Fetched& fetched);
// The same object for an adapter that could not be fetched.
[[nodiscard]] std::string check_json(const std::string& uri, const Error& error);

}  // namespace dynamod::cli
