// Compares the base model that an adapter's config names with the one that is served. Pure.
#pragma once

#include <string_view>

namespace dynamod::adapter {

// Each name is a repository of the hub, a snapshot in the hub's cache, or any other path.
// Returns false for mirrors and quantized copies of one model, and whenever the names do not show
// a difference: a directory can have any name.
[[nodiscard]] bool are_different_models(std::string_view first, std::string_view second);

// Returns true only for different models of one family and size, such as Base and Instruct.
[[nodiscard]] bool are_variants_of_one_model(std::string_view first, std::string_view second);

// Returns true if one may be another publisher's copy of the other: they are two different
// repositories, or a directory and a repository whose name marks it as a copy.
[[nodiscard]] bool may_be_different_editions(std::string_view first, std::string_view second);

}  // namespace dynamod::adapter
