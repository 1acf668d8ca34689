// Asked for proof, an adapter must change what the engine says.
#include <utility>

#include <fmt/format.h>

#include "agent/adapters.h"

namespace dynamod::agent {

namespace {

// A frontend learns of an adapter a moment after its worker.
constexpr int kTriesMax = 20;
constexpr Duration kPause = std::chrono::milliseconds(500);

bool may_come(const Error& error) {
  return error.kind == Error::Kind::kNotFound || error.kind == Error::Kind::kUnavailable;
}

}  // namespace

Async<bool> Adapters::has_effect(std::string name) {
  Result<engine::NextToken> with = co_await services_.engine.next_token(name);
  for (int tries = 1; tries < kTriesMax && !with && may_come(with.error()); ++tries) {
    co_await services_.clock.sleep_for(kPause);
    with = co_await services_.engine.next_token(name);
  }
  if (!with) co_return std::unexpected(with.error());
  CO_TRY(const engine::NextToken without, co_await services_.engine.next_token(""));
  co_return !is_same(*with, without);
}

// Of `journal_[name].next`, which the engine has just taken. Without an answer it is no less
// loaded.
Task<std::optional<Refusal>> Adapters::prove(std::string name) {
  const Result<bool> effect = co_await has_effect(name);
  Version& version = *journal_[name].next;
  if (!effect) version.proof = "not proven: " + effect.error().message;
  if (effect && *effect) version.proof = kProven;
  if (!effect || *effect) co_return std::nullopt;
  Refusal refusal{lora::EndpointReason::kNoEffect,
                  fmt::format("LoRA '{}' has no effect: the engine answers the same with and "
                              "without it; train it further, or take another checkpoint",
                              name)};
  const std::string digest = version.digest;
  const Result<> dropped = co_await services_.engine.unload(name);
  if (dropped) {
    part_from(digest);
    co_return refusal;
  }
  journal_[name].next->proof = std::move(refusal.message);
  co_return std::nullopt;
}

}  // namespace dynamod::agent
