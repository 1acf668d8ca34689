#include "protocol/inference/session.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "http/message.h"
#include "protocol/inference/byte_search.h"
#include "protocol/inference/request_body.h"
#include "protocol/placement/version.h"

namespace dynamod::inference {

namespace {

// The first one wins. Subagents send their parent's session too, and so get its version.
constexpr auto kSessionHeaders = std::to_array<std::string_view>(
    {placement::kSessionHeader,  // OpenCode also sends it, and vLLM reads it.
     "x-dynamo-session-id", "x-claude-code-session-id",
     // Codex
     "session-id", "session_id", "thread-id",
     // OpenCode
     "x-session-affinity", "x-opencode-session",
     // DeepSeek's agent
     "x-deepseek-harness-session-id"});

// Clients put their IDs first, and little else into `metadata`.
constexpr std::size_t kMetadataBytesRead = 4096;

// The start of the string that `key` has in `json`, also if that is itself inside a string.
std::string_view text_after_key(std::string_view json, std::string_view key) {
  const std::size_t found = json.find(key);
  if (found == std::string_view::npos) return {};
  const std::string_view rest = json.substr(found + key.size());
  const std::size_t colon = rest.find_first_not_of("\\\" \t\r\n");
  if (colon == std::string_view::npos || rest[colon] != ':') return {};
  const std::size_t quote = rest.find_first_not_of("\\ \t\r\n", colon + 1);
  if (quote == std::string_view::npos || rest[quote] != '"') return {};
  return rest.substr(quote + 1);
}

// Claude Code's `user_id` is a JSON text with a `session_id`, or in older versions ends with
// "_session_" and the ID. That of other clients is opaque.
std::string_view session_in_metadata(std::string_view metadata) {
  constexpr std::string_view kMark = "_session_";
  std::string_view id = text_after_key(metadata, "\"session_id");
  id = id.substr(0, id.find('"'));
  if (id.ends_with('\\')) id.remove_suffix(1);
  if (!id.empty()) return id;
  id = text_after_key(metadata, "\"user_id");
  id = id.substr(0, id.find('"'));
  if (id.ends_with('\\')) return {};  // only the start of a JSON text, which many users share
  const std::size_t mark = id.rfind(kMark);
  return mark == std::string_view::npos ? id : id.substr(mark + kMark.size());
}

}  // namespace

// A proxy may drop a client's header or a member, so each form of one ID gives the same bytes.
Session find_session(const http::Headers& headers, const RequestFacts& facts) {
  Session session{.user = facts.user};
  const auto* best = kSessionHeaders.end();
  for (const auto& [name, value] : headers.fields()) {
    const auto* found =
        std::find_if(kSessionHeaders.begin(), best,
                     [&name](std::string_view known) { return equals_ignoring_case(name, known); });
    if (found == best || value.empty()) continue;
    best = found;
    session.id = value;
  }
  if (best == kSessionHeaders.begin()) session.user = {};
  if (session.id.empty()) session.id = facts.session.session_id;
  if (session.id.empty()) session.id = facts.session.cache_key;
  if (session.id.empty())
    session.id = session_in_metadata(facts.session.metadata.substr(0, kMetadataBytesRead));
  return session;
}

}  // namespace dynamod::inference
