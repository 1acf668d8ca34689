#include "adapter/verify/findings.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/lora/worker_text.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kFindingsMax = 20;  // an adapter that is wrong is wrong in every layer
constexpr std::size_t kFindingBytesMax = 700;
constexpr std::size_t kExcerptBytesMax = 160;

}  // namespace

void Findings::refuse(std::string_view message, lora::EndpointReason reason) {
  if (report_.problems.size() == kFindingsMax) return;
  report_.problems.push_back({reason, lora::worker_text(message, {}, kFindingBytesMax)});
}

void Findings::refuse_unsupported(std::string_view message) {
  if (!engines::is_newer_than_known(engine_.kind(), engine_.version)) return refuse(message);
  note(fmt::format("by the rules of {} {}, the newest known: {}", engine_name(),
                   engines::traits_of(engine_.kind()).versions.newest.text(), message));
}

void Findings::refuse_by_default(std::string_view message) {
  if (engine_.setup == EngineLimits::Setup::kDefault) return refuse_unsupported(message);
  note(message);
}

void Findings::note(std::string_view message) {
  auto& notes = report_.notes;
  if (notes.size() == kFindingsMax) return;
  std::string text = lora::worker_text(message, {}, kFindingBytesMax);
  if (std::ranges::find(notes, text) == notes.end()) notes.push_back(std::move(text));
}

void Findings::warn(std::string_view reason, std::string_view message) {
  note(message);
  if (report_.warnings.size() == kFindingsMax) return;
  report_.warnings.push_back(
      {std::string(reason), lora::worker_text(message, {}, kFindingBytesMax)});
}

std::string Findings::later_versions(engines::Behavior behavior, std::string_view effect) const {
  const engines::EngineKind kind = engine_.kind();
  if (!engines::has_behavior(kind, engines::traits_of(kind).versions.newest, behavior)) return "";
  return fmt::format(" ({} {} and later {})", engine_name(),
                     engines::first_version_with(behavior).text(), effect);
}

std::string_view Findings::engine_name() const {
  return engine_.name();
}

std::string excerpt(std::string_view text) {
  return lora::worker_text(text, {}, kExcerptBytesMax);
}

}  // namespace dynamod::adapter
