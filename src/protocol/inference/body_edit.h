// The changes that a gateway makes to the top-level members of a JSON request. All other bytes stay
// as they are, and the body is not copied.
//
// The gateway asks for a stream's usage, and removes that event unless the client has asked too.
// Clients that rely on SGLang's --stream-response-default-include-usage need --no-stream-usage.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "http/buffered_body.h"
#include "protocol/inference/request_body.h"

namespace dynamod::inference {

// Returns true if the member lets a client choose its priority or its rank, or name state in the
// engine that may be another client's: a cache, a session or a response.
[[nodiscard]] bool is_control_member(std::string_view key);

// Returns true if the answer is a stream that reports its usage only if the request is edited.
[[nodiscard]] bool lacks_stream_usage(const Route& route, const RequestFacts& facts);

struct BodyEdit {
  bool drops_controls = false;
  // These three need drops_controls, and are added unless they are empty.
  std::string cache_salt = {};
  std::string frontend_salt = {};  // Dynamo's nvext.cache_salt
  std::string previous_response = {};
  bool asks_for_usage = false;    // needs lacks_stream_usage()
  bool asks_for_workers = false;  // Dynamo's frontend then names the workers in its answer.
  std::string model = {};         // Unless it is empty, it becomes the body's last member.
};

// Moves from `body`, and returns it with the edit applied, in linear time. `facts` must be what
// scan_request() found in it. A body that is not JSON stays unchanged.
[[nodiscard]] http::BufferedBody edit_body(const Route& route, const RequestFacts& facts,
                                           const BodyEdit& edit, std::string& body);

}  // namespace dynamod::inference
