// What `status` and `top` print with -o json and -o yaml. Scripts rely on the fields.
#pragma once

#include <string_view>

#include "base/document/json.h"
#include "ui/view/view.h"

namespace dynamod::overview {

// `urls` has the clients' URL for each of the view's base models, or "" for none.
[[nodiscard]] json::object status_document(const view::View& view,
                                           const std::vector<std::string>& urls = {});
[[nodiscard]] json::object traffic_document(const view::Traffic& traffic,
                                            const std::vector<view::Base>& bases);

[[nodiscard]] std::string_view severity_word(const view::Attention& item);  // "error"
[[nodiscard]] std::string_view subject_word(const view::Attention& item);   // "worker"

}  // namespace dynamod::overview
