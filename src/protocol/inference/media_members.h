// Which values of a request's messages are media or other encoded data, and not text. A name alone
// never decides: the value must be where an API has such data, and must look like it.
#pragma once

#include <functional>
#include <string_view>

namespace dynamod::inference {

// All keys and strings are the bytes between a JSON string's quotes, with their escapes.

// Whether an object under this key of a message or a part belongs to the API too. Other objects,
// such as a tool call's input, reach the model as text, whatever their members are called.
[[nodiscard]] bool holds_part(std::string_view key);

// Whether a part's member has tensors, which may be several for one image, sound or video.
[[nodiscard]] bool holds_tensors(std::string_view key);

// Whether the string is base64 in either alphabet, or a data URL with base64.
[[nodiscard]] bool is_encoded(std::string_view text);

// A string in a message or a part, or in a list there.
struct PartString {
  std::string_view parent_key;  // The enclosing object is stored under this key.
  std::string_view key;
  std::string_view text;
};

// `object_type` returns the object's `type`, or "". It is called only if the answer depends on it.
[[nodiscard]] bool is_media(const PartString& string,
                            const std::function<std::string_view()>& object_type);

}  // namespace dynamod::inference
