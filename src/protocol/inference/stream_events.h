// Distinguishes a model's output from the errors and other events that an engine's HTTP server
// sends in a successful answer. All functions accept any bytes.
#pragma once

#include <string_view>

namespace dynamod::inference {

// Engines send the head of a stream at once, so an error comes as an event. Returns the status that
// the first error in `events` stands for, or 200.
[[nodiscard]] int status_of_events(std::string_view events);

// `events` without the whole comments and empty lines at its start.
[[nodiscard]] std::string_view without_comments(std::string_view events);

// Whether a piece of a successful answer shows that the model ran. False for what the HTTP server
// sends by itself: keep-alive comments, opening events and errors. Only the start is examined.
[[nodiscard]] bool is_model_output(std::string_view piece);

}  // namespace dynamod::inference
