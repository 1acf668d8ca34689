// Recognises adapter locations as browsers show them and as other tools spell them. Pure.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::lora {

struct Respelling {
  // The same location in our spelling; "" if the text is not recognised. It is not validated, and
  // has no query.
  std::string uri = {};
  // What else the user must do, as the end of a sentence; may be "".
  std::string note = {};
};

[[nodiscard]] Respelling respell_source(std::string_view text);

}  // namespace dynamod::lora
