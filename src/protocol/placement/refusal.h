// Describes why an agent has refused a request itself. The agent writes it into its response, and
// gateways and the operator read it. They decide by its enums; the message is only for people.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/system/clock.h"
#include "http/message.h"
#include "protocol/lora/endpoint_reason.h"

namespace dynamod::placement {

struct Refusal {
  enum class Kind : std::uint8_t {
    // The hold ended before the adapter was loaded.
    kLoading,
    // A queue or the memory is full, or the tenant is overloaded.
    kBusy,
    // This worker cannot serve the version now, but another may.
    kElsewhere,
    // The version cannot be loaded.
    kFailed,
    // The model has been deleted.
    kRevoked,
    // A request without a UID names neither a kept copy nor the base model. A reader also uses it
    // for a kind of a newer agent.
    kUnknown,
  };

  enum class Cause : std::uint8_t {
    kOther,       // none that a reader acts on
    kSlotsKept,   // kept copies take all host slots, or the adapter's name
    kSlotsBusy,   // requests are using the copies that would have to leave
    kDiskFull,    // the cache has no room
    kFollower,    // another node of the engine could not get the files
    kEngineDown,  // the engine is not ready, or does not answer
    // It goes with kFailed after a check: the adapter is loaded, but the engine fails its requests.
    kRequestsFail,
    kOverloaded,  // It goes with kBusy: the client would give up before its turn.
    kMemory,      // It goes with kBusy: other requests take the memory that this one needs.
    kRecalled,  // It goes with kElsewhere: its gateway has asked for it back, and no engine saw it.
  };

  // What happened to the engine while it had the request or its load.
  enum class Fault : std::uint8_t { kNone, kDied, kStalled };

  Kind kind = Kind::kElsewhere;
  std::string message = {};
  Cause cause = Cause::kOther;
  lora::EndpointReason reason = lora::EndpointReason::kLoadFailed;  // It explains kFailed.
  Fault fault = Fault::kNone;
  Duration retry_after = {};  // if the usual second is too short; read_refusal() leaves it zero

  [[nodiscard]] int status() const;
  // Returns the value of kRefusalHeader. kUnknown is sent as a 404 with kRefusalElsewhere.
  [[nodiscard]] std::string_view word() const;
  // Returns the error's `code` in OpenAI's format.
  [[nodiscard]] std::string_view code() const;

  friend bool operator==(const Refusal&, const Refusal&) = default;
};

// Returns the refusal for an overloaded tenant whose clients give up after `patience`; see
// FairQueue::overload_of().
[[nodiscard]] Refusal overload_refusal(Duration patience);
// Returns true if the headers are those of a refusal with this cause.
[[nodiscard]] bool has_cause(const http::Headers& headers, Refusal::Cause cause);
// Returns true if the headers are those of an overload_refusal().
[[nodiscard]] bool is_overload_refusal(const http::Headers& headers);

// Sets the refusal's headers. The caller puts its status, code and message into the error.
void write_refusal(const Refusal& refusal, http::Headers& headers);

// Returns nothing for an answer that is no refusal. The message is "" if the body has none.
[[nodiscard]] std::optional<Refusal> read_refusal(int status, const http::Headers& headers,
                                                  std::string_view body);

}  // namespace dynamod::placement
